topology init
make-team a
replace-node a drained
