# The nodes share the session that the agent has at the server.
topology active-active
replace-account ann a
replace-account ann b
