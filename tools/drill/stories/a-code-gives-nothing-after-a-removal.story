topology one-node
join-group bob a
redeem-late a
