topology init
parts memberships releases
upgrade c
upgrade a
upgrade b
add-membership a
downgrade a
