topology one-node
fill-disk a
disable ann a
stop a
start a
