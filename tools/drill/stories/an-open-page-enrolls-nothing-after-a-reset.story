topology one-node
reset-open-enrollment a
enroll-passkey a
reset-factors a
reset-open-enrollment a
