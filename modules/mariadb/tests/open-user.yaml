config: {users: [{name: shop}]}
fails: the user `shop` has neither `password` nor `socket`
