topology init
make-team a
make-read-only b
repair-disk b
