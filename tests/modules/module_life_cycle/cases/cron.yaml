before: echo '1 2 * * * by-hand' | crontab -
whole: has by-hand crontab -l
steps:
  - data: "{modules: [cron], cron: {jobs: {a: {schedule: '@daily', command: first}}, crontabs: {root: ['3 4 * * * own']}}}"
    holds: has first cat /etc/cron.d/a; has own crontab -l
  - data: |
      modules: [cron]
      cron: {jobs: {a: {schedule: "* * * * *", command: 'printf %s "$FROM" >/run/from', environment: {FROM: '"Backup" <b@example.com>'}}}}
    holds: soon test -s /run/from || soon test -s /run/from; is '"Backup" <b@example.com>' cat /run/from
  - data: "{modules: [cron], cron: {crontabs: {root: ['3 4 * * * bill --key=old-value']}}}"
    holds: lacks own crontab -l
  - run: (crontab -l; echo '3 4 * * * own') | crontab -
    data: "{modules: [cron], cron: {jobs: {a: {schedule: '@daily', command: first}}, crontabs: {root: ['5 6 * * * bill']}}}"
    says: ["root: 3 4 * * * bill …"]
    holds: lacks '3 4 * * * bill' crontab -l; has '5 6 * * * bill' crontab -l; has own crontab -l
  - data: "{modules: [cron], cron: {crontabs: {deploy: ['@daily one', 'TO=old', '@daily two']}}}"
  - run: echo '@daily by-hand' >>/var/spool/cron/crontabs/deploy
    data: "{modules: [cron], cron: {crontabs: {deploy: ['@weekly one', 'TO=new', '@daily two']}}}"
    holds: is '@weekly one TO=new @daily two @daily by-hand' xargs -a /var/spool/cron/crontabs/deploy
  - data: "{modules: [cron], cron: {jobs: {a: {schedule: '@daily', command: first}}, crontabs: {deploy: ['@weekly one', 'TO=new', 'A=1', '@daily two']}}}"
    holds: is '@weekly one TO=new @daily by-hand A=1 @daily two' xargs -a /var/spool/cron/crontabs/deploy
  - run: systemctl disable cron
    fails: ["`cron.service` does not start at boot"]
  - run: systemctl stop cron
    fails: ["`cron.service` does not run"]
  - data: "{modules: [cron], cron: {crontabs: {root: ['3 4 * * * own']}}}"
    fails: ["`cron.service` does not run"]
  # A standby server has its jobs, and runs none.
  - data: "{modules: [cron, services], cron: {jobs: {a: {schedule: '@daily', command: first}}}, services: {units: {cron: disabled}}}"
    holds: has inactive systemctl show -p ActiveState cron
  - data: "{modules: [cron, services], cron: {jobs: {a: {schedule: '@daily', command: first}}}, services: {units: {cron: enabled}}}"
    holds: is active systemctl is-active cron
