a wait comes after a change of what it needs:
  resources:
    - {kind: wait, name: the web server, port: 80, needs: [service nginx]}
    - {kind: wait, name: the health check, url: "http://localhost/health", status: 204, timeout: 2m, needs: [service nginx]}
  fire: |
    on service nginx: Run: wait for the web server
      port: - -> 80
      timeout: - -> 1m
      $ wait_for 60 'is_listening 80'
    on service nginx: Run: wait for the health check
      url: - -> http://localhost/health, status 204
      timeout: - -> 2m
      $ wait_for 120 'responds http://localhost/health 204'
nothing waits without a change:
  resources: [{kind: wait, name: the database, path: /run/postgresql/.s.PGSQL.5432, needs: [service postgresql]}]
  plan: ""
a machine is restarted where its system requires that:
  facts: {reboot_required -: {required: "yes", why: "kernel 6.1.0-21-amd64 is installed, and 6.1.0-18-amd64 runs"}}
  resources: [{kind: reboot, name: new kernel, where_required: true, test: "mountpoint /srv"}]
  plan: |
    Run: restart the machine: new kernel
      required: - -> kernel 6.1.0-21-amd64 is installed, and 6.1.0-18-amd64 runs
      test: - -> mountpoint /srv
      timeout: - -> 10m
      $ restart_machine
a machine that needs no restart keeps running:
  facts: {reboot_required -: {required: "no", why: ""}}
  resources: [{kind: reboot, name: new kernel, where_required: true}]
  plan: ""
whether a restart is required cannot be guessed:
  facts: {reboot_required -: "needs-restarting: killed"}
  resources: [{kind: reboot, name: new kernel, where_required: true}]
  problem: |
    reboot `new kernel`: its state is unknown
      note: the node reported: needs-restarting: killed
a change restarts the machine:
  resources: [{kind: reboot, name: boot options, triggered_by: [file /etc/default/grub], timeout: 5m}]
  fire: |
    on file /etc/default/grub: Run: restart the machine: boot options
      timeout: - -> 5m
      $ restart_machine
