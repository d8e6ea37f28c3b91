topology one-node
spend a
kill-and-make-read-only a
repair-disk a
spend a
