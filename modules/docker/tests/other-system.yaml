node: {family: arch, release: rolling}
fails: "`arch` is not supported"
