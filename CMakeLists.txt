cmake_minimum_required(VERSION 3.25)
include(cmake/Compiler.cmake)
project(kith VERSION 0.6.0 LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Options)   # language level, warnings, hardening, sanitizers
include(Libraries) # the borrowed libraries, each looked up once
include(Commit)    # kith_commit()
include(Units)     # kith_units()
include(Rooms)     # kith_layer(), kith_room(), kith_mode()
include(Tests)     # kith_test(), kith_fuzzer()
if(KITH_UNITY AND NOT KITH_FUZZ)
  include(Precompile)
endif()

enable_testing()

# The layers from the lowest up, and their rooms in the order to read them. A room's headers are reachable only through
# a link to it, so a wrong #include does not build. tests/integration/layout/test_layers.py checks the links' direction.
kith_layer(core base crypto runtime config metrics part platform)
kith_layer(network net http resp telemetry)
kith_layer(clustering membership lease once mesh replication journal store rows state metering cluster redis)
kith_layer(auth identity cloud)
kith_layer(edge rego script gateway)
add_subdirectory(web)
kith_layer(control storage admin users requests roots versions acme)
kith_layer(modes) # src/program/app/CMakeLists.txt chooses them
kith_layer(program demo app)
add_subdirectory(sim EXCLUDE_FROM_ALL)
add_subdirectory(examples)
add_subdirectory(bench)
include(Install)

if(KITH_TESTS)
  add_subdirectory(tests)
endif()
if(KITH_TESTS OR KITH_FUZZ)
  add_subdirectory(fuzz)
endif()
