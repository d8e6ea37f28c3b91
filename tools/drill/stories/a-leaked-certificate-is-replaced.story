topology init
parts acme
answer-leak a
