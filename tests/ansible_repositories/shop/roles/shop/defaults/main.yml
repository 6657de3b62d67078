shop_port: 80
shop_root: /srv/shop
