kith_room(platform ROOMS base crypto runtime config PRIVATE_LIBS Threads::Threads spdlog::spdlog PkgConfig::cares ${liburing})
