config:
  items: [{name: web, image: docker.io/library/nginx}, {name: web, image: docker.io/library/httpd}]
fails: two items have the name `web`
