about: curl-minimal would conflict with it
node: {family: redhat, release: 9, edition: 3}
config: {install: [curl], names: {curl: curl-minimal}}
facts: [package curl]
operations: []
