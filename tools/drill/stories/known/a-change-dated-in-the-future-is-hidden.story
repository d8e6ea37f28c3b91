topology init
parts releases
set-clock b ahead
make-team b
