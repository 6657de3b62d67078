node: {id: ubuntu, release: 22}
config: {networks: [shop]}
fails: Podman on Ubuntu 22.04 cannot use the networks that it creates
