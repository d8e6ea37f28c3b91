topology active-passive
make-key a
add-node
forget b
forget a
