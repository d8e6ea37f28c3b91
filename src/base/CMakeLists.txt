kith_room(base LIBS Boost::json)
# clang does not say so as g++ does. A leak is seen in recycled memory too (fuzz/canary).
if(KITH_SANITIZE AND NOT KITH_SANITIZE STREQUAL leak)
  set_source_files_properties(recycle.cpp PROPERTIES COMPILE_DEFINITIONS KITH_SANITIZED)
endif()
