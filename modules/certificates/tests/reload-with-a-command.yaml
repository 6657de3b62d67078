config: {items: [{names: [example.com], reload: ["postfix\nid"]}]}
fails: does not match its pattern
