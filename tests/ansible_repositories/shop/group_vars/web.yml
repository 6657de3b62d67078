shop_domain: shop.example.com
