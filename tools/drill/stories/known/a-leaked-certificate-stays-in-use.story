topology init
parts acme releases
answer-leak a
