topology one-node
parts releases
apply a
import-from-staging a
