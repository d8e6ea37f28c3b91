# Programs that the examples use. Configurations lie beside them.
add_executable(kith-demo-app demo/demo_app.cpp)
target_link_libraries(kith-demo-app PRIVATE kith_demo kith_flags)
set_target_properties(kith-demo-app PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
