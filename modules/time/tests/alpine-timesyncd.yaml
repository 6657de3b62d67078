node: {family: alpine, release: 3}
config: {client: timesyncd}
fails: Alpine has no timesyncd
