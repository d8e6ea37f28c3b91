topology init
change-domains a
change-domains a
