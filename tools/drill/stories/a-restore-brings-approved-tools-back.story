# Before the restore, the empty node sees the tools again and records them as waiting.
topology one-node
approve-tool a
back-up a
lose-everything
restore merge a
