kith_room(once ROOMS base crypto ALONE messages.cpp)
