node: {edition: 3}
config:
  sites: [{name: www.example.com}]
fails: has neither `root` nor `upstream`
