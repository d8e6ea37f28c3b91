topology one-node
parts releases
make-own-token a
leave-group ann a
