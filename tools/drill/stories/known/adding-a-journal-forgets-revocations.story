topology active-active
parts releases
get-bearer-token ann a
revoke-user ann a
add-journal-at-once
