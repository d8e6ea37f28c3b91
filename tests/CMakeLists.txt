# unit/<room>/      one test program per room
# conformance/      one suite, every implementation of an interface
# scenario/         clusters in the simulator
# integration/ and e2e/ drive real processes and are run by ./dev test
foreach(room base crypto runtime membership lease once mesh replication journal store resp state net http identity cluster redis gateway platform admin app)
  file(GLOB sources CONFIGURE_DEPENDS unit/${room}/*.cpp)
  if(sources)
    kith_test(${room}_tests ROOMS ${room} SOURCES ${sources})
  endif()
endforeach()
target_link_libraries(app_tests PRIVATE kith_modes)
target_link_libraries(gateway_tests PRIVATE kith_mode_proxy)
if(TARGET http_tests)
  # Certificates made for a test, and what their authority says of them.
  target_sources(http_tests PRIVATE unit/crypto/certificates.cpp unit/crypto/ocsp_answers.cpp)
endif()
if(TARGET platform_tests)
  # These rooms are tested on real loopback sockets.
  foreach(room state net http identity cluster redis gateway)
    if(TARGET ${room}_tests)
      target_link_libraries(${room}_tests PRIVATE kith_platform)
    endif()
  endforeach()
endif()

file(GLOB sources CONFIGURE_DEPENDS unit/sim/*.cpp)
if(sources)
  kith_test(sim_tests ROOMS sim SOURCES ${sources})
endif()
# Membership alone needs no other room: its own program builds and starts sooner.
file(GLOB membership_sources CONFIGURE_DEPENDS scenario/membership_*.cpp)
kith_test(membership_scenarios ROOMS sim SOURCES ${membership_sources} LABEL scenario TIMEOUT 900 SHARDS 2)
file(GLOB sources CONFIGURE_DEPENDS scenario/*.cpp)
list(REMOVE_ITEM sources ${membership_sources})
if(sources)
  kith_test(scenario_tests ROOMS sim cluster redis lease once journal SOURCES ${sources} LABEL scenario TIMEOUT 900 SHARDS 4)
endif()
file(GLOB sources CONFIGURE_DEPENDS failures/*.cpp)
if(sources)
  kith_test(failure_scenarios ROOMS sim cluster gateway mode_proxy SOURCES ${sources} unit/gateway/fakes.cpp LABEL scenario TIMEOUT 900 SHARDS 2)
  target_include_directories(failure_scenarios PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
endif()
file(GLOB sources CONFIGURE_DEPENDS conformance/*.cpp)
if(sources)
  kith_test(conformance_tests ROOMS cluster redis sim platform SOURCES ${sources} LABEL unit)
  target_sources(conformance_tests PRIVATE unit/crypto/certificates.cpp) # for servers with TLS
endif()
