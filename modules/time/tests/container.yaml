about: timesyncd does not start in a container
node: {container: true, edition: 3}
config: {client: timesyncd}
resources: []
