kith_room(membership ROOMS base crypto ALONE record.cpp)
