topology regions
parts releases
connect-account bob a
upgrade b
connect-account ann b
upgrade a
disconnect-account bob b
