topology active-active
disable ann a
cut-off c
replace-node c drained
