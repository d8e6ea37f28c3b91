topology regions
parts releases
leave-group ann a
