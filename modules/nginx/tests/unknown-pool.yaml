config: {sites: [{name: shop, root: /srv/shop, php: stor}]}
others: {php: {pools: [{name: store}]}}
fails: site `shop` has the pool `stor`, expected one of `php.pools` (`store`)
