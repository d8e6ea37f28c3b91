kith_room(admin ROOMS gateway cluster redis platform ALONE event_control.cpp)
