config:
  items: [{name: shop, source: no-such-folder, run: ./shop}]
fails: no-such-folder` does not exist
