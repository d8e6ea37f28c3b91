topology init
make-read-only b
repair-disk b
