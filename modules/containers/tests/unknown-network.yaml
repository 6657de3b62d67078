config:
  items: [{name: web, image: docker.io/library/nginx, networks: [shop]}]
fails: "which is not in `containers.networks`"
