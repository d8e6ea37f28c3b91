topology active-active
get-bearer-token ann a
revoke-user ann a
add-journal-at-once
