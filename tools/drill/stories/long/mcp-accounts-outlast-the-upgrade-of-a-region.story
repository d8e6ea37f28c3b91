topology regions
parts releases
connect-account bob a
upgrade b
connect-account ann b
upgrade a
downgrade b
disconnect-account bob b
