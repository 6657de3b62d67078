config: {interfaces: {br0: {bridge: {interfaces: [vlan7]}}, vlan7: {vlan: {id: 7, link: br0}}}}
fails: "`br0`, `vlan7` form a cycle"
