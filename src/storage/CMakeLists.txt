kith_room(storage ROOMS cluster rows platform PRIVATE_LIBS PkgConfig::sqlite3)
