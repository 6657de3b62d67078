node: {id: ubuntu, release: 22, edition: 3}
config: {networks: [shop]}
fails: Podman on Ubuntu 22.04 cannot use the networks that it creates
