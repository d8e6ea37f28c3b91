kith_room(identity ROOMS base crypto runtime store state http metrics PRIVATE_LIBS PkgConfig::cjose PkgConfig::lber OpenSSL::Crypto
          PkgConfig::xmlsec ${re2_LINK_LIBRARIES} ALONE jose/token.cpp)
