kith_mode(proxy)
