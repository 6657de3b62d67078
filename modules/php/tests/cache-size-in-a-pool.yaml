config: {version: "8.2", pools: [{name: shop, settings: {opcache.memory_consumption: "256"}}]}
fails: which PHP reads once for all pools
