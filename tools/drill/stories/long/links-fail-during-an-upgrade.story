topology init
parts releases
log-in ann a
upgrade a
break-link a one-way
break-all-links b
upgrade b
break-link a both-ways
break-link b both-ways
break-link c one-way
break-all-links c
