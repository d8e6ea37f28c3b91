kith_room(replication ROOMS base crypto ALONE receive.cpp)
