topology one-node
enroll-passkey a
reset-factors a
enroll-passkey a
answer-leak a
back-up a
lose-everything
restore merge a
