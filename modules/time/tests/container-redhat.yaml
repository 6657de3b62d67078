node: {family: redhat, release: 9, container: true, edition: 3}
config: {}
resources: []
