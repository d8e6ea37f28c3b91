kith_mode(toy)
