topology one-node
apply a
apply a
back-up a
lose-everything
apply a
restore merge a
