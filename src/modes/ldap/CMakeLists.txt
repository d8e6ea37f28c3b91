kith_mode(ldap)
