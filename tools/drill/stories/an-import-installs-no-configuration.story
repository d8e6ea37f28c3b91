topology one-node
apply a
import-from-staging a
