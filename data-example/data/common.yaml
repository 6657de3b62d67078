# The connection to the nodes. A role or a node can override it.
deployment:
  ssh_user: deploy

# The keys that can open the secrets of this workspace. `suil encrypt` encrypts for them.
recipients:
  - age1t2k99x76e30vpcas8he2mc7ezaplyc400ap32l83zjthzwp469fsfyqpv2

# The layers, lowest first: a later file overrides an earlier one.
hierarchy:
  - os/{family}/{release}.yaml
  - modules/{module}.yaml
  - roles/{role}.yaml
  - nodes/{node}.yaml
