kith_room(redis ROOMS base crypto runtime resp store state net cluster http ALONE server/pubsub.cpp)
