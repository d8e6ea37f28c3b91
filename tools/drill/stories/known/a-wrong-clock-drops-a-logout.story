# One logout may miss the fault: c may sweep that session away as expired, or get the logout once its clock is right.
topology init
parts releases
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
