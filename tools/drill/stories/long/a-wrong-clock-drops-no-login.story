topology init
set-clock c ahead
log-in ann b
correct-clock
