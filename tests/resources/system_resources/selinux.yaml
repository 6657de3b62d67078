a node without SELinux needs nothing:
  facts: {selinux_boolean a: {state: absent}, selinux_port 81/tcp: {state: absent}, selinux_label /srv/a: {state: absent}}
  resources:
    - {kind: selinux_boolean, name: a}
    - {kind: selinux_port, name: "81", type: a_t}
    - {kind: selinux_label, name: /srv/a, type: a_t}
  plan: ""
a boolean is set and saved:
  facts:
    selinux_boolean a: {state: present, now: "off", saved: ""}
    selinux_boolean b: {state: present, now: "on", saved: ""}
    selinux_boolean c: {state: present, now: "off", saved: "off"}
  resources: [{kind: selinux_boolean, name: a}, {kind: selinux_boolean, name: b}, {kind: selinux_boolean, name: c, value: false}]
  plan: |
    Change: turn the SELinux boolean a on
      now: off -> on
      saved: - -> on
      $ selinux_boolean_set a on
    Change: turn the SELinux boolean b on
      saved: - -> on
      $ selinux_boolean_set b on
what the policy covers needs no rule, also under another name of its type:
  facts:
    selinux_port 8443/tcp: {state: present, wanted: a_t, effective: a_t, semanage: "no"}
    selinux_port 8080/tcp: {state: present, wanted: a_t, effective: b_t, semanage: "no"}
    selinux_label /run/php: {state: present, wanted: new_t, effective: new_t, label: new_t, semanage: "no"}
    selinux_label /srv/www: {state: present, wanted: a_t, effective: a_t, label: var_t, semanage: "no"}
  resources:
    - {kind: selinux_port, name: "8443", type: a_t}
    - {kind: selinux_port, name: "8080", type: a_t, instead: [b_t]}
    - {kind: selinux_label, name: /run/php, type: old_t}
    - {kind: selinux_label, name: /srv/www, type: a_t}
  plan: |
    Change: restore the SELinux labels in /srv/www
      label: var_t -> a_t
      $ selinux_relabel /srv/www
semanage is installed once, before the first rule:
  family: redhat
  facts:
    selinux_port 2222/tcp: {state: present, wanted: a_t, effective: free_t, semanage: "no"}
    selinux_label /srv/a b.c: {state: present, wanted: a_t, effective: var_t, semanage: "no"}
  resources: [{kind: selinux_port, name: "2222", type: a_t}, {kind: selinux_label, name: /srv/a b.c, type: a_t}]
  plan: |
    Create: install policycoreutils-python-utils, which has semanage
      $ package_change dnf install - policycoreutils-python-utils
    Create: set the SELinux type of the port 2222/tcp
      type: free_t -> a_t
      $ selinux_port_set 2222/tcp a_t
    Create: set the SELinux type of /srv/a b.c
      type: var_t -> a_t
      $ selinux_label_set '/srv/a b.c' '/srv/a[\x20]b\.c' a_t
a folder keeps the type of another program:
  facts:
    selinux_label /var/lib/mysql: {state: present, wanted: a_t, effective: mysqld_db_t, label: mysqld_db_t}
    selinux_label /var/lib/own: {state: present, wanted: a_t, effective: var_lib_t}
  resources:
    - {kind: selinux_label, name: /var/lib/mysql, type: a_t, over: [var_lib_t]}
    - {kind: selinux_label, name: /var/lib/own, type: a_t, over: [var_lib_t]}
  plan: |
    Create: set the SELinux type of /var/lib/own
      type: var_lib_t -> a_t
      $ selinux_label_set /var/lib/own /var/lib/own a_t
a type that the policy lacks is a problem:
  facts: {selinux_port 81/tcp: {state: present, wanted: "", effective: free_t}}
  resources: [{kind: selinux_port, name: "81", type: htp_port_t}]
  problem: |
    selinux_port `81/tcp`: the policy of the node has no type `htp_port_t`
      help: correct the name, or declare the package with that part of the policy before this resource
sshd keeps its port:
  facts: {selinux_port 2222/tcp: {state: present, saved: ssh_port_t, effective: ssh_port_t, sshd: "yes"}}
  resources: [{kind: selinux_port, name: "2222", ensure: absent}]
  problem: |
    selinux_port `2222/tcp`: sshd could not listen on this port any more
      help: remove the port from the settings of sshd first
