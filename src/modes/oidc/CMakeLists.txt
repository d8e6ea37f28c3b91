kith_mode(oidc ROOMS platform)
