version: 1
# Which folders of this tree are stacks. `suil infra graph` shows them.
stacks:
  # A folder with any backend is a stack, not only with s3.
  backends: all
