topology one-node
parts releases
join-group bob a
reuse-name a
