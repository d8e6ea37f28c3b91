topology init
parts releases
log-in ann a
replace-roots a
jump-clock c
