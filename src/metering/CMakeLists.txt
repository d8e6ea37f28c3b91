kith_room(metering ROOMS state PRIVATE_LIBS ${re2_LINK_LIBRARIES})
