kith_room(base LIBS Boost::json)
if(KITH_SANITIZE) # clang does not say so as g++ does
  set_source_files_properties(recycle.cpp PROPERTIES COMPILE_DEFINITIONS KITH_SANITIZED)
endif()
