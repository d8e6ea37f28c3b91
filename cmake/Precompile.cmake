# Precompiled headers. Without the optimizer, reading headers is two thirds of a unit's time.
#
# Targets share a header when they see the same rooms and have the same flags. A target gets only headers of rooms that
# it links, so the rules between rooms still hold. ./dev lint uses none, and shows what a unit fails to include.

set(kith_headers_base
  algorithm array atomic bit bitset charconv chrono cmath compare condition_variable coroutine cstdint cstring deque
  filesystem functional list map memory mutex optional random set shared_mutex span stop_token string string_view
  thread tuple unordered_map unordered_set utility variant vector boost/json/serialize.hpp boost/json/value.hpp
  base/result.h)
set(kith_headers_http ${kith_headers_base} runtime/ports.h http/exchange.h)
# No header with a block of the configuration belongs here: each new key would rebuild all targets above the gateway.
set(kith_headers_gateway ${kith_headers_http} base/json.h base/log.h base/utf8.h config/schema.h gateway/answers.h
    gateway/context.h gateway/mode.h http/client/client.h identity/connector.h metrics/cells.h net/stream_server.h
    runtime/scope.h runtime/sync.h state/session_store.h state/stores.h)
set(kith_headers_admin ${kith_headers_gateway} admin/control_plane.h admin/extension.h gateway/gateway.h
    gateway/token_issuer.h identity/users.h)
# CMake also names the header itself, in a form whose absolute path ccache hashes: another clone would miss the cache.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# kith_links(OUT TARGET): the target, and all targets that it links, however indirectly.
function(kith_links out target)
  set(seen ${target})
  get_target_property(pending ${target} LINK_LIBRARIES)
  while(pending)
    list(POP_FRONT pending next)
    if(TARGET ${next} AND NOT next IN_LIST seen)
      list(APPEND seen ${next})
      get_target_property(more ${next} INTERFACE_LINK_LIBRARIES)
      if(more)
        list(APPEND pending ${more})
      endif()
    endif()
  endwhile()
  set(${out} ${seen} PARENT_SCOPE)
endfunction()

# kith_header_target(NAME ROOM FLAGS HEADER...): a target that does nothing but compile the headers. FLAGS is a list of
# interface libraries.
function(kith_header_target name room flags)
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  list(TRANSFORM ARGN REPLACE ".+" "<\\0>" OUTPUT_VARIABLE headers)
  target_precompile_headers(${name} PRIVATE ${headers})
  # Not linked, for the room itself waits for this target.
  target_include_directories(${name} PRIVATE $<TARGET_PROPERTY:kith_${room},INTERFACE_INCLUDE_DIRECTORIES>)
  target_link_libraries(${name} PRIVATE Boost::json ${flags})
  # The result holds absolute paths, so it must not come from another clone's compiler cache. For the same reason
  # ccache hashes the .sum file in its place.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set_target_properties(${name} PROPERTIES
                          CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/precompile_and_sum.sh)
  else()
    # Clang names the headers among each object's dependencies, and refuses a result that is older than they are.
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
    file(CONFIGURE OUTPUT CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum CONTENT "${headers}\n")
  endif()
endfunction()

function(kith_precompile target)
  kith_links(links ${target})
  if(NOT kith_flags IN_LIST links)
    return()
  endif()
  foreach(room admin gateway http base)
    if(kith_${room} IN_LIST links AND kith_headers_${room})
      set(name headers_${room})
      set(headers ${kith_headers_${room}})
      set(flags kith_flags)
      foreach(variant optimized plain)
        if(kith_${variant} IN_LIST links)
          string(APPEND name _${variant})
          list(APPEND flags kith_${variant})
        endif()
      endforeach()
      if(GTest::gmock IN_LIST links)
        string(APPEND name _gtest)
        list(APPEND headers gmock/gmock.h gtest/gtest.h)
        list(APPEND flags GTest::gmock)
      endif()
      if(NOT TARGET ${name})
        kith_header_target(${name} ${room} "${flags}" ${headers})
      endif()
      target_precompile_headers(${target} REUSE_FROM ${name})
      return()
    endif()
  endforeach()
endfunction()

# kith_precompile_below(FOLDER): for all targets of that folder and below it, once they are complete.
function(kith_precompile_below folder)
  get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(type MATCHES "^(STATIC_LIBRARY|OBJECT_LIBRARY|EXECUTABLE)$")
      kith_precompile(${target})
    endif()
  endforeach()
  get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(below ${folders})
    kith_precompile_below(${below})
  endforeach()
endfunction()

cmake_language(DEFER DIRECTORY ${CMAKE_SOURCE_DIR} CALL kith_precompile_below ${CMAKE_SOURCE_DIR})
