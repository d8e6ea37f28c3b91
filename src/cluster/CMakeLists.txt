kith_room(cluster ROOMS base crypto runtime membership lease once mesh replication journal store state http ALONE services/shared_counters.cpp)
