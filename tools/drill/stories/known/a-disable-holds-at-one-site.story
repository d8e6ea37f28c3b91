topology tiers
parts releases
disable ann a
