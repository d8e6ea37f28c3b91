topology active-active
retire b
spend-as-end-user a
add-node
spend-as-end-user d
