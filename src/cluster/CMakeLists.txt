kith_room(cluster ROOMS base crypto runtime metrics membership lease once mesh replication journal store state http ALONE services/shared_counters.cpp)
