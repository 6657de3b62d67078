node: {family: redhat, release: 9}
config: {}
fails: this system has no node_exporter package
