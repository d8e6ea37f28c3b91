topology regions
make-own-token c
scim-deactivate ann b
scim-activate ann a
