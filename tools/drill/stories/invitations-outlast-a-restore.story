topology one-node
invite link a
invite password a
end-invitation erase a
end-invitation reset-password a
invite link a
invite password a
back-up a
lose-everything
restore merge a
