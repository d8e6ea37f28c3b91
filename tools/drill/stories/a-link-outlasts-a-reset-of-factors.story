topology one-node
invite link a
reset-invited-factors a
