# Settings of the whole workspace.

# When you delete something from the data, the next apply removes it from the node. Databases and other data stay.
prune: yes
