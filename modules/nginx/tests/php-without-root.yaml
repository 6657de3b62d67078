config:
  sites: [{name: shop.example.com, upstream: [192.0.2.1], php: shop}]
fails: "has `php`, expected `root` and no `upstream`"
