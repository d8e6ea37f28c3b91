kith_room(state ROOMS base crypto runtime store)
