config:
  items: [{name: shop, source: shop, strip: 1, run: ./shop}]
fails: expected an archive in `source`
