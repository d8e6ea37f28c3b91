topology init
log-in bob a
log-in bob a
log-in bob a
log-in bob a
log-in bob a
log-in bob a
set-clock c ahead
log-out bob b
log-out bob b
log-out bob b
log-out bob b
log-out bob b
log-out bob b
correct-clock
