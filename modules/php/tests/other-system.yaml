node: {family: alpine, release: 3}
config: {pools: [{name: shop}]}
fails: expected Debian, Ubuntu or RHEL
