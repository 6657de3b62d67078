about: curl-minimal would conflict with it
node: {family: redhat, release: 9}
config: {install: [curl], names: {curl: curl-minimal}}
facts: [package curl]
operations: []
