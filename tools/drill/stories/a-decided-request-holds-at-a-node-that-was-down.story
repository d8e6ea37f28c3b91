topology active-active
kill c
decide-request approves a b
decide-request refuses b a
start c
