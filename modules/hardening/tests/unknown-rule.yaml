config: {skip: [telnet]}
fails: "`telnet` in `skip` is not a rule"
