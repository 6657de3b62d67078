node: {family: redhat, release: 9}
config: {exclude: ["(lib)?xen"]}
fails: expected the beginning of a name on this system
