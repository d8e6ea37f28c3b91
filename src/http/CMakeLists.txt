kith_room(http ROOMS base crypto runtime config net PRIVATE_LIBS PkgConfig::nghttp2)
