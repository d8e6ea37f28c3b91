topology active-active
get-id-token ann a
withdraw-provider-keys a
die-unattended a
set-clock c back
