kith_room(gateway ROOMS base crypto runtime store state http identity cluster telemetry part PRIVATE_LIBS kith_script kith_rego
          ${re2_LINK_LIBRARIES}
          ALONE session/position_token.cpp)
# g++ 12 sees an uninitialised optional inside the moved-from side of a Result<optional<string>>; it is not read.
target_compile_options(kith_gateway PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
