# The library kith_dashboard: the bundled dashboard as C++ constants (src/admin/dashboard_files.h).
# The library kith_price_catalog: the prices of models, likewise (src/metering/prices/catalog_data.h).
option(KITH_DASHBOARD "Embed the dashboard and the price catalog, which need Node.js and npm to build" ON)

set(embedded ${CMAKE_CURRENT_BINARY_DIR}/dashboard_files.cpp)
set(catalog ${CMAKE_CURRENT_BINARY_DIR}/price_catalog.cpp)
if(KITH_DASHBOARD)
  find_program(KITH_NODE NAMES node nodejs)
  if(NOT KITH_NODE)
    message(FATAL_ERROR "The dashboard needs Node.js 18 or later, and npm. -DKITH_DASHBOARD=OFF builds without it.")
  endif()
  file(GLOB_RECURSE inputs CONFIGURE_DEPENDS src/* public/*)
  add_custom_command(OUTPUT ${embedded}
    COMMAND ${KITH_NODE} ${CMAKE_CURRENT_SOURCE_DIR}/build.js ${embedded}
    DEPENDS ${inputs} build.js bundle.js package.json package-lock.json tsconfig.json
    COMMENT "Bundling the dashboard" VERBATIM)
  add_custom_command(OUTPUT ${catalog}
    COMMAND ${KITH_NODE} ${CMAKE_CURRENT_SOURCE_DIR}/prices.js ${catalog}
    DEPENDS prices.js bundle.js package.json package-lock.json
    COMMENT "Converting the price catalog" VERBATIM)
else()
  set(catalog ${CMAKE_CURRENT_BINARY_DIR}/no_price_catalog.cpp)
  file(CONFIGURE OUTPUT ${catalog} CONTENT "#include \"catalog_data.h\"
std::span<const kith::metering::CatalogProvider> kith::metering::catalog_providers() { return {}; }
std::string_view kith::metering::catalog_version() { return {}; }
")
  set(embedded ${CMAKE_CURRENT_BINARY_DIR}/no_dashboard_files.cpp)
  file(CONFIGURE OUTPUT ${embedded} CONTENT "#include \"dashboard_files.h\"
std::span<const kith::admin::DashboardFile> kith::admin::dashboard_files() { return {}; }
")
endif()

add_library(kith_dashboard STATIC ${embedded})
target_include_directories(kith_dashboard PRIVATE ${CMAKE_SOURCE_DIR}/src/admin)
target_link_libraries(kith_dashboard PRIVATE kith_flags)
add_library(kith_price_catalog STATIC ${catalog})
target_include_directories(kith_price_catalog PRIVATE ${CMAKE_SOURCE_DIR}/src/metering/prices)
target_link_libraries(kith_price_catalog PRIVATE kith_flags)
set_source_files_properties(${embedded} ${catalog} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
