topology init
log-in ann a
log-in bob a
set-clock c ahead
stop c
start c
log-out bob b
correct-clock
