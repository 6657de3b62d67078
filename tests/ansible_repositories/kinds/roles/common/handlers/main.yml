- name: restart cron
  service: {name: cron, state: restarted}
