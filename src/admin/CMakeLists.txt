kith_room(admin ROOMS gateway cluster redis platform)
