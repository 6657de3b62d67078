config: {layers: [prod]}
fails: "`[^/]+/[^/]+`"
