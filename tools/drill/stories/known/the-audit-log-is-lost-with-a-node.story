topology init
parts releases
make-team a
replace-node a drained
