kith_mode(forward_auth)
