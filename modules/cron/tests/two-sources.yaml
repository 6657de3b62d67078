config:
  jobs: {backup: {schedule: "@daily", command: backup}}
  files: {backup: ["@weekly root backup"]}
fails: both write /etc/cron.d/backup
