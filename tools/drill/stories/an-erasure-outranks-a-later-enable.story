topology active-active
disable-leaver a
cut-off c
erase-leaver a
enable-leaver c
reconnect
