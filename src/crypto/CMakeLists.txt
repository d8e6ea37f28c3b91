kith_room(crypto ROOMS base LIBS OpenSSL::Crypto OpenSSL::SSL ALONE aead.cpp)
