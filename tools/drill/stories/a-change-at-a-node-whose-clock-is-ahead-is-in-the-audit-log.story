topology init
set-clock b ahead
make-team b
correct-clock
