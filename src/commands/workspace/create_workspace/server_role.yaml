# A role lists the modules of its nodes, in order. `suil modules` lists all.
# These two change nothing about logins. The modules `ssh` and `base` switch
# passwords off, so install your key with `ssh-copy-id` before you add them.
modules:
  - packages
  - motd

# The settings of a module are below its name: see `suil modules packages`.
packages:
  install:
    - tmux

motd:
  text: This server is managed by suil.
