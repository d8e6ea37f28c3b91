# Translation units. Most of a file's time goes into its headers and their templates, so many files are compiled as one.
# CMake's own unity batches name absolute paths, and another clone would miss the compiler cache.

# With more files a unit gains little, and needs gigabytes of memory.
set(kith_files_of_a_unit 80)

# kith_list_unit(SOURCE...): clang-tidy checks the same units, and reads them from this file (tools/lint/tidy.py).
file(WRITE ${CMAKE_BINARY_DIR}/units.txt "")
function(kith_list_unit)
  file(APPEND ${CMAKE_BINARY_DIR}/units.txt "${ARGN}\n")
endfunction()

# kith_private_names(OUT FILE): what the file declares in its unnamed namespaces. clang-format puts that in column one.
function(kith_private_names out file)
  file(READ ${file} text)
  string(FIND "${text}" "\nnamespace {\n" first)
  string(FIND "${text}" "\n}  // namespace\n" end REVERSE)
  set(names "")
  if(first GREATER_EQUAL 0 AND end GREATER first)
    math(EXPR length "${end} - ${first}")
    string(SUBSTRING "${text}" ${first} ${length} text)
    string(REGEX REPLACE "[][;]" "(" text "${text}") # which would divide a list
    set(word "[A-Za-z_][A-Za-z0-9_]*")
    set(declaration "\n[A-Za-z][^\n(={]*[ *&]${word}(\\(| =|{)")
    string(REGEX MATCHALL "\n(struct|class|enum class) ${word}|${declaration}|, k[A-Z]${word} =" names "${text}")
    list(TRANSFORM names REPLACE "^.*[ *&](${word})(\\(| =|{)?$" "\\1")
  endif()
  set(${out} ${names} PARENT_SCOPE)
endfunction()

# kith_take_edited(OUT LIST): moves the files that KITH_EDITED names from the list in the variable LIST to OUT.
function(kith_take_edited out list)
  list(TRANSFORM KITH_EDITED PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE edited)
  set(others ${${list}})
  set(taken ${${list}})
  list(REMOVE_ITEM others ${edited} "")
  list(REMOVE_ITEM taken ${others} "")
  set(${list} ${others} PARENT_SCOPE)
  set(${out} ${taken} PARENT_SCOPE)
endfunction()

# kith_divide(OUT SOURCE...): the names of the units, each of which has its files in the variable files_of_NAME. A file joins
# the first unit that has room and none of its private names. Two functions of one name would not always fail to
# compile: as overloads, one might get the other's calls.
function(kith_divide out)
  list(LENGTH ARGN count)
  math(EXPR size "(${count} - 1) / ((${count} - 1) / ${kith_files_of_a_unit} + 1) + 1")
  # Tables of keys come last. They open the namespace config, which other files must not see.
  set(tables ${ARGN})
  set(others ${ARGN})
  list(FILTER tables INCLUDE REGEX "/(keys|check)(_[a-z_]+)?\\.cpp$")
  list(REMOVE_ITEM others ${tables} "")
  set(units "")
  foreach(source ${others} ${tables})
    kith_private_names(names ${source})
    foreach(number RANGE ${count})
      set(unit unit_${number})
      set(unused ${names})
      list(REMOVE_ITEM unused ${names_of_${unit}} "")
      list(LENGTH files_of_${unit} taken)
      if(taken LESS size AND "${unused}" STREQUAL "${names}")
        list(APPEND files_of_${unit} ${source})
        list(APPEND names_of_${unit} ${names})
        list(APPEND units ${unit})
        break()
      endif()
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES units)
  foreach(unit ${units})
    set(files_of_${unit} ${files_of_${unit}} PARENT_SCOPE)
    kith_list_unit(${files_of_${unit}})
  endforeach()
  set(${out} ${units} PARENT_SCOPE)
endfunction()

# kith_units(OUT FOLDER PREFIX SOURCE...): the units of the sources under FOLDER, which are included as PREFIX/...
function(kith_units out folder prefix)
  kith_divide(units ${ARGN})
  set(sources "")
  foreach(unit ${units})
    # Only now, so that the other units keep their files and stay in the compiler cache.
    kith_take_edited(edited files_of_${unit})
    set(text "")
    foreach(source ${files_of_${unit}})
      file(RELATIVE_PATH path ${folder} ${source})
      string(APPEND text "#include \"${prefix}/${path}\"\n")
    endforeach()
    string(MAKE_C_IDENTIFIER ${prefix}_${unit} name)
    file(CONFIGURE OUTPUT ${name}.cpp CONTENT "${text}")
    list(APPEND sources ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp ${edited})
  endforeach()
  set(${out} ${sources} PARENT_SCOPE)
endfunction()
