kith_room(app ROOMS gateway identity cluster redis platform admin PRIVATE_LIBS yaml-cpp ALONE version.cpp)
set_source_files_properties(version.cpp PROPERTIES COMPILE_DEFINITIONS KITH_VERSION="${PROJECT_VERSION}")

add_executable(kith main.cpp)
target_link_libraries(kith PRIVATE kith_app kith_flags)
set_target_properties(kith PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
