topology active-active
parts users releases
cut-off c
replace-node c drained
disable ann c
