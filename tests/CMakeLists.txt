# unit/LAYER/ROOM/    the program ROOM_tests, found by itself
# unit/modes/NAME/    the program mode_NAME_tests, likewise, if KITH_MODES has the mode
# conformance/        one suite, every implementation of an interface
# scenario/           clusters in the simulator
# failures/           whole sites in the simulator
# integration/, e2e/, netns/ and upgrade/ drive real processes and are run by pytest
file(GLOB_RECURSE folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/unit unit/*.cpp)
list(TRANSFORM folders REPLACE "/[^/]*$" "")
list(REMOVE_DUPLICATES folders)
foreach(folder ${folders})
  string(REPLACE "modes/" "mode_" room ${folder})
  string(REGEX REPLACE "^.*/" "" room ${room})
  if(NOT TARGET kith_${room} AND room MATCHES "^mode_" AND KITH_MODES)
    continue()
  elseif(NOT TARGET kith_${room} OR NOT (room STREQUAL sim OR EXISTS ${CMAKE_SOURCE_DIR}/src/${folder}))
    message(FATAL_ERROR "tests/unit/${folder} is named after no room of src/")
  endif()
  kith_unit_tests(${room} ${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder})
  if(room MATCHES "^mode_" AND TARGET ${room}_tests)
    target_link_libraries(${room}_tests PRIVATE kith_fakes_gateway kith_fakes_identity)
  endif()
endforeach()

# What the tests of a room need beyond the room. The platform is for real loopback sockets.
foreach(room state net http identity cluster redis gateway)
  target_link_libraries(${room}_tests PRIVATE kith_platform)
endforeach()
target_link_libraries(app_tests PRIVATE kith_modes)
target_link_libraries(kith_fakes_app PUBLIC kith_mode_proxy)
target_link_libraries(kith_fakes_gateway PUBLIC kith_mode_proxy)
target_link_libraries(http_tests PRIVATE kith_fakes_crypto)
target_link_libraries(net_tests PRIVATE kith_fakes_http)

# Membership alone needs no other room: its own program builds and starts sooner.
file(GLOB membership_sources CONFIGURE_DEPENDS scenario/membership_*.cpp)
kith_test(membership_scenarios ROOMS sim SOURCES ${membership_sources} LABEL scenario TIMEOUT 3600 SHARDS 2)
# Revocations need the admin room, which no other scenario has to wait for.
file(GLOB revocation_sources CONFIGURE_DEPENDS scenario/revocations/*.cpp)
kith_test(revocation_scenarios ROOMS sim admin SOURCES ${revocation_sources} LABEL scenario TIMEOUT 3600)
file(GLOB protocol_sources CONFIGURE_DEPENDS scenario/protocols/*.cpp)
kith_test(protocol_scenarios ROOMS sim users roots versions SOURCES ${protocol_sources} LABEL scenario TIMEOUT 3600)
# State that a feature copies between nodes by itself. The files that begin with llm_ need that mode.
file(GLOB copy_sources CONFIGURE_DEPENDS scenario/copies/*.cpp)
if(NOT TARGET kith_mode_llm)
  list(FILTER copy_sources EXCLUDE REGEX "/llm_[^/]*$")
endif()
kith_test(copy_scenarios ROOMS sim app modes SOURCES ${copy_sources} LABEL scenario TIMEOUT 3600)
# These read recorded files, which a scenario may not.
file(GLOB vector_sources CONFIGURE_DEPENDS scenario/*_vectors_test.cpp)
kith_test(service_vector_tests ROOMS sim cluster redis SOURCES ${vector_sources})
file(GLOB sources CONFIGURE_DEPENDS scenario/*.cpp)
list(REMOVE_ITEM sources ${membership_sources} ${vector_sources})
kith_test(scenario_tests ROOMS sim cluster redis lease once journal rows metering SOURCES ${sources} LABEL scenario TIMEOUT 3600 SHARDS 4)
file(GLOB sources CONFIGURE_DEPENDS failures/*.cpp)
kith_test(failure_scenarios ROOMS sim cluster fakes_gateway SOURCES ${sources} LABEL scenario TIMEOUT 3600 SHARDS 2)
file(GLOB sources CONFIGURE_DEPENDS conformance/*.cpp)
kith_test(conformance_tests ROOMS cluster redis sim platform fakes_crypto SOURCES ${sources} OF state redis)
add_subdirectory(modes)
