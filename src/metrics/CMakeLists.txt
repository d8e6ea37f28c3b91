kith_room(metrics ROOMS base PRIVATE_LIBS PkgConfig::prometheus)
