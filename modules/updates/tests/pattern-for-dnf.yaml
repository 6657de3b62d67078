node: {family: redhat, release: 9, edition: 3}
config: {exclude: ["(lib)?xen"]}
fails: expected the beginning of a name on this system
