kith_mode(llm ROOMS admin cloud metering platform PRIVATE_LIBS kith_price_catalog PkgConfig::sqlite3
          ${re2_LINK_LIBRARIES})
kith_openapi(kith_mode_llm kith::modes::llm admin/openapi.yaml)
