topology regions
set-clock b back
make-read-only b
