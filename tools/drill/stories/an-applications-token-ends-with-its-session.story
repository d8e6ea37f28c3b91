topology init
get-app-token ann b
get-app-token bob a
kill a
log-out ann c
start a
disable bob b
