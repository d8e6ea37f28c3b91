kith_room(identity ROOMS base crypto runtime store state http metrics PRIVATE_LIBS PkgConfig::cjose PkgConfig::lber OpenSSL::Crypto ALONE jose/token.cpp)
