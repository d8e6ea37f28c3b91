kith_room(store ROOMS base crypto replication ALONE session_map.cpp)
