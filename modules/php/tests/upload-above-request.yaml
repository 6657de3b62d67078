config: {version: "8.2", pools: [{name: shop, settings: {upload_max_filesize: 32M}}]}
fails: "`upload_max_filesize` of 32M and a `post_max_size` of 8M"
