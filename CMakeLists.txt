cmake_minimum_required(VERSION 3.25)
project(kith VERSION 0.1.0 LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Options)   # language level, warnings, hardening, sanitizers
include(Libraries) # the borrowed libraries, each looked up once
include(Rooms)     # kith_room(), kith_test(), kith_fuzzer()

enable_testing()

# In the order to read them. A room links just the rooms its shelf may see; its headers
# are reachable only through that link, so a wrong #include does not build.
add_subdirectory(src/base)
add_subdirectory(src/crypto)
add_subdirectory(src/runtime)
add_subdirectory(src/config)
add_subdirectory(src/membership)
add_subdirectory(src/lease)
add_subdirectory(src/once)
add_subdirectory(src/mesh)
add_subdirectory(src/replication)
add_subdirectory(src/journal)
add_subdirectory(src/store)
add_subdirectory(src/resp)
add_subdirectory(src/state)
add_subdirectory(src/net)
add_subdirectory(src/http)
add_subdirectory(src/identity)
add_subdirectory(src/cluster)
add_subdirectory(src/redis)
add_subdirectory(src/gateway)
add_subdirectory(src/platform)
add_subdirectory(src/admin)
add_subdirectory(src/app)
add_subdirectory(sim)
add_subdirectory(examples)
add_subdirectory(bench)

if(KITH_TESTS)
  add_subdirectory(tests)
endif()
if(KITH_TESTS OR KITH_FUZZ)
  add_subdirectory(fuzz)
endif()
