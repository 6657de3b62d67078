node: {family: alpine, release: 3}
fails: "`alpine` is not supported"
