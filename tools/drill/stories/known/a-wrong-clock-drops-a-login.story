topology init
parts releases
set-clock c ahead
log-in ann b
correct-clock
