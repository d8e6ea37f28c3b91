topology init
parts releases
make-read-only b
repair-disk b
