# cmake -DBATCH=file -DFILES=a.cpp,b.cpp -P TestBatch.cmake: joins files of tests into one to compile.
#
# Tests of one room call their helpers by the same names, so what each file has in its `namespace kith...` block goes
# into a further namespace of its own. Line numbers stay, and #line makes messages name the original file.
string(REPLACE "," ";" files "${FILES}")
set(batch "")
foreach(file ${files})
  file(READ ${file} text)
  cmake_path(GET file STEM name)
  string(REGEX REPLACE "\n(namespace kith[a-z0-9_:]* {)" "\n\\1 namespace in_${name} {" text "${text}")
  string(REGEX REPLACE "\n(}  // namespace kith)" "\n}\\1" text "${text}")
  string(APPEND batch "#line 1 \"${file}\"\n${text}")
endforeach()
file(WRITE ${BATCH} "${batch}")
