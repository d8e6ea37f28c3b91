topology one-node
apply a
remove-secret a
hot-restart a
