node: {edition: 3}
config: {skip: [telnet]}
fails: "`telnet` in `skip` is not a rule"
