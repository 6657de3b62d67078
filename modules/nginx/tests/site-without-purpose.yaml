config:
  sites: [{name: www.example.com}]
fails: has neither `root` nor `upstream`
