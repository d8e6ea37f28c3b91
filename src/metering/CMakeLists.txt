kith_room(metering ROOMS state PRIVATE_LIBS kith_price_catalog ${re2_LINK_LIBRARIES})
