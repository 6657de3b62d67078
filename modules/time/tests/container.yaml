about: timesyncd does not start in a container
node: {container: true}
config: {client: timesyncd}
resources: []
