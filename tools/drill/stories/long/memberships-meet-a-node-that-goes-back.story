topology one-node
upgrade a
add-membership a
add-membership a
end-membership removes a
decide-request approves a a
decide-request refuses a a
limit-user guest a
limit-user account a
downgrade a
upgrade a
