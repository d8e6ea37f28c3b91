kith_room(platform ROOMS base crypto runtime config metrics PRIVATE_LIBS Threads::Threads spdlog::spdlog PkgConfig::cares ${liburing})
