node: {family: redhat, release: 9, container: true}
config: {}
resources: []
