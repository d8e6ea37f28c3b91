topology one-node
parts releases
apply a
remove-secret a
hot-restart a
