# A role lists the modules of its nodes, in order, and the settings that they share.
modules:
  - greeting

# The settings of a module are below its name. modules/greeting/code/config.star lists them.
greeting:
  folder: /tmp/suil-example
  words: Hello
  names:
    - the example role
