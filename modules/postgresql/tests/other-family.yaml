node: {family: alpine, release: 3}
fails: the family `alpine` is not supported
