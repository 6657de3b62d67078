node: {family: redhat, release: 9, edition: 3}
config: {}
fails: this system has no node_exporter package
