topology active-active
spend a
copy-disk c
back-up a
lose-everything
restore merge a
spend a
put-disk-back c
spend b
