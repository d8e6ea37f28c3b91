topology active-active
parts releases
disable ann a
cut-off c
replace-node c drained
