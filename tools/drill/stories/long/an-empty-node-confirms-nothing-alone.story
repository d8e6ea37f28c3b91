topology active-active
parts users
cut-off c
replace-node c drained
disable ann c
