kith_mode(saml ROOMS platform)
