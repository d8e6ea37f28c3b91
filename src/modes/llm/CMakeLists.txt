kith_mode(llm ROOMS metering platform PRIVATE_LIBS ${re2_LINK_LIBRARIES})
