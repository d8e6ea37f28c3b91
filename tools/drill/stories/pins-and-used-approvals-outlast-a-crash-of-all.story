topology init
approve-tool a
approve-tool b
withdraw-tool c
approve-call ann a
kill-all
approve-call ann b
