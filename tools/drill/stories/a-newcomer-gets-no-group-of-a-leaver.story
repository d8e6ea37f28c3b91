topology one-node
join-group bob a
reuse-name a
