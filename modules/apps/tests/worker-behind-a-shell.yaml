config:
  items: [{name: a, repo: /srv/a, run: ./a, workers: [{name: mail, run: cd jobs && ./work}]}]
fails: the worker `mail` is not a single program
