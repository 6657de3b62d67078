node: {family: redhat, release: 9}
config: {exclude: ["^postgresql", "kernel$"], mail: root}
resources:
  - package dnf-automatic
  - file /etc/dnf/automatic.conf:
      content: |
        # Written by suil.
        [commands]
        upgrade_type = security
        random_sleep = 0
        download_updates = yes
        apply_updates = yes

        [emitters]
        emit_via = email

        [email]
        email_from = root
        email_to = root
        email_host = localhost

        [base]
        excludepkgs = postgresql* kernel
  - unit dnf-automatic.service.d/suil.conf: {ensure: absent}
  - command systemctl stop dnf-automatic.timer to reschedule it
  - unit dnf-automatic.timer.d/suil.conf
  - service dnf-automatic.timer: {enabled: yes, running: yes}
