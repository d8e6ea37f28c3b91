topology active-active
authorize ann a
add-journal-at-once
