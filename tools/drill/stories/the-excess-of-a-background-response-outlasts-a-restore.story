topology init
run-in-background a
back-up b
run-in-background b
restore overwrite c
kill-all
