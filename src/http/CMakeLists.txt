kith_room(http ROOMS base crypto runtime net PRIVATE_LIBS PkgConfig::nghttp2)
