topology one-node
authorize ann a
authorize bob a
make-read-only a
revoke-token bob a
repair-and-stop a
start a
