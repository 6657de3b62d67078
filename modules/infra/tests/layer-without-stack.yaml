node: {edition: 3}
config: {layers: [prod]}
fails: "`[^/]+/[^/]+`"
