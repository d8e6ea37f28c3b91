kith_room(admin ROOMS gateway cluster redis rows metering platform
  PRIVATE_LIBS kith_dashboard PkgConfig::sqlite3 ${re2_LINK_LIBRARIES} yaml-cpp ALONE event_control.cpp)

# The OpenAPI document is part of the program.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS api/openapi.yaml)
file(READ api/openapi.yaml document HEX)
string(REGEX REPLACE "(..)" "0x\\1," document "${document}")
file(CONFIGURE OUTPUT openapi.cpp CONTENT "#include <string_view>
namespace kith::admin {
std::string_view openapi_yaml() {
  static const unsigned char text[] = {${document}};
  return {reinterpret_cast<const char*>(text), sizeof text};
}
}
")
target_sources(kith_admin PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/openapi.cpp)
