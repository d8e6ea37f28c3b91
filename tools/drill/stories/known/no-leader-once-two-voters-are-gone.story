topology active-passive
parts releases
add-node
forget b
forget a
