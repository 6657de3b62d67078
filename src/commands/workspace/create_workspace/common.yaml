# Settings of the whole workspace: the connection to the nodes, and the files that make up a node's data.

# The version of suil's defaults. A later release keeps these defaults until you raise the number.
edition: 3

# When you delete something from the data, the next apply removes it from the node. Databases and other data stay.
prune: yes

# A change goes to one node of each role first, and to the others once that node works.
batch: [1, 100%]

# `suil nodes sync` takes the users, keys and SSH options of an inventory, besides its addresses.
sync_logins: yes

deployment:
  connect_timeout: 10

# suil reads them from top to bottom. A later file overrides an earlier one, and a missing file counts as empty.
# The paths start at data/. {role} and {node} must be in the list.
hierarchy:
  - os/{family}/{release}.yaml
  - modules/{module}.yaml
  - roles/{role}.yaml
  - nodes/{node}.yaml
