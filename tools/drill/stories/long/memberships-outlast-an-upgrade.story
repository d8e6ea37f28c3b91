topology init
parts memberships releases
add-membership a
add-membership b
limit-user guest c
upgrade a
end-membership removes a
decide-request approves b a
decide-request refuses a b
upgrade b
upgrade c
