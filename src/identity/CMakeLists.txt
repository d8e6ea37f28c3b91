kith_room(identity ROOMS base crypto runtime store state http PRIVATE_LIBS PkgConfig::cjose OpenSSL::Crypto ALONE jose/token.cpp)
