config: {items: [{names: ["*.example.com"]}]}
fails: "`example.com` has a wildcard name (`*`), expected `by: dns`"
