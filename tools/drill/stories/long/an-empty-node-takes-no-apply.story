topology active-active
apply a
apply a
stop a
stop b
replace-node c drained
apply c
start a
