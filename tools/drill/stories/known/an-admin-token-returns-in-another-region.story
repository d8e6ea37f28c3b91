topology regions
parts releases
make-own-token c
scim-deactivate ann b
scim-activate ann a
