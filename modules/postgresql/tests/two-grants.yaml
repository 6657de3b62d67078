config:
  grants: [{database: shop, to: report, rights: read}, {database: shop, schema: sales, to: report, rights: write}]
fails: "`report` has overlapping grants on `shop` and on `shop.sales`"
