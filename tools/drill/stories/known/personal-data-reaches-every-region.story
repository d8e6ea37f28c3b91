topology regions
parts releases
visit-once a
