topology one-node
parts releases
fill-disk a
disable ann a
stop a
start a
