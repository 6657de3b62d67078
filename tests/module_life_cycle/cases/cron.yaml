before: echo '1 2 * * * by-hand' | crontab -
whole: has by-hand crontab -l
steps:
  - data: "{modules: [cron], cron: {jobs: {a: {schedule: '@daily', command: first}}, crontabs: {root: ['3 4 * * * own']}}}"
    holds: has first cat /etc/cron.d/a; has own crontab -l
  - data: |
      modules: [cron]
      cron: {jobs: {a: {schedule: "* * * * *", command: 'printf %s "$FROM" >/run/from', environment: {FROM: '"Backup" <b@example.com>'}}}}
    holds: soon test -s /run/from || soon test -s /run/from; is '"Backup" <b@example.com>' cat /run/from
  - run: systemctl disable cron
    fails: ["`cron.service` does not start at boot"]
  - run: systemctl stop cron
    fails: ["`cron.service` does not run"]
  - data: "{modules: [cron, services], cron: {jobs: {a: {schedule: '@daily', command: first}}}, services: {units: {cron: enabled}}}"
    holds: is active systemctl is-active cron
