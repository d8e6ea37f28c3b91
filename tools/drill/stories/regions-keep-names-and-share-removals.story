topology regions
visit-once a
leave-group ann a
