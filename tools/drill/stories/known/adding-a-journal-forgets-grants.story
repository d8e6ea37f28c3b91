topology active-active
parts releases
authorize ann a
add-journal-at-once
