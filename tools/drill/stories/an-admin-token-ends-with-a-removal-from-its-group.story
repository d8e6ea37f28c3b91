topology one-node
make-own-token a
leave-group ann a
