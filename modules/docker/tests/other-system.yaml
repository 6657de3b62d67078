node: {family: arch, release: rolling, edition: 3}
fails: "`arch` is not supported"
