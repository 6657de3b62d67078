config: {interfaces: {eth1: {addresses: [192.0.2.5/24]}, br0: {bridge: {interfaces: [eth1]}}}}
fails: is a member of `br0`, but already has an address
