node: {family: redhat, release: 9}
config:
  crontabs: {anna: ["@daily clean"]}
resources:
  - file /var/spool/cron/anna: {owner: anna, mode: "0600"}
  - "line /var/spool/cron/anna: @daily clean"
  - in_force crontabs without old or misplaced lines
  - file /var/lib/suil-crontabs: {mode: "0600"}
  - in_force daemon of cron
