topology init
parts releases
hand-over ann a
get-app-token ann b
import-user c
upgrade a
hand-over bob a
upgrade b
upgrade c
import-again b
log-out-at-other-host ann c
