config:
  jobs:
    backup: {schedule: "30 3 * * *", command: /usr/local/bin/backup, user: backup, environment: {MAILTO: root}}
  files:
    report: ["# weekly", "0 6 * * 1 root /usr/local/bin/report"]
  crontabs:
    anna: ["*/10 * * * * sync", "@daily clean"]
resources:
  - package cron
  - cron backup
  - cron report
  - file /var/spool/cron/crontabs/anna: {owner: anna, mode: "0600"}
  - "line /var/spool/cron/crontabs/anna: */10 * * * * sync"
  - "line /var/spool/cron/crontabs/anna: @daily clean"
  - in_force crontabs without old or misplaced lines
  - file /var/lib/suil-crontabs: {mode: "0600"}
