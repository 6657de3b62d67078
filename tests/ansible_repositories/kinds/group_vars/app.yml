app_workers: 16
app_people:
  - {name: anna, shell: /bin/bash, groups: "adm,app"}
  - {name: ben}
  - {name: gone, state: absent}
