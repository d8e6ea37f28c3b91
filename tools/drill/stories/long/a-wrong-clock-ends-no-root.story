topology init
log-in ann a
replace-roots a
jump-clock c
