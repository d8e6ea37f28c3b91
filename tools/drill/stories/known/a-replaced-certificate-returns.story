topology init
parts releases
change-domains a
change-domains a
