# Ten tasks with a loop or a condition, each beside the same job in suil.
#
# Ten task files of public repositories were chosen first, and each case is the last task of its file that has a loop or a `when`.
# `ansible` has the shape of that task in our own words. It leaves out tags, handlers, and what only the original's program needs.
# `suil` is the data of `module`, and `lookups` has the variables that only suil needs. `further_characters` records where suil is longer.
# `resources` has what the data must give on the Debian node `node-1`, which has the role `storage`, like `node-2`.

- source: geerlingguy/ansible-role-nginx, tasks/vhosts.yml
  vars: |
    site_folder: /etc/sites
    sites: [{names: a.example.com, state: present}, {names: b.example.com c.example.com, state: absent}, {names: d.example.com}]
  ansible: |
    - name: old sites
      file:
        path: "{{ site_folder }}/{{ item.names.split(' ')[0] }}.conf"
        state: absent
      when: item.state|default('present') == 'absent'
      with_items: "{{ sites }}"
  suil: |
    old sites: !CODE |
      [file("%s/%s.conf" % (vars.site_folder, item.names.split(" ")[0]), ensure = "absent")
       for item in vars.sites if item.get("state") == "absent"]
  resources:
    file /etc/sites/b.example.com.conf: {ensure: absent}

- source: geerlingguy/ansible-role-mysql, tasks/databases.yml
  vars: |
    schemas: [{name: shop}, {name: wiki, collation: latin1_bin, encoding: latin1}, {name: old, state: absent}]
  ansible: |
    - name: databases
      mysql_db:
        name: "{{ item.name }}"
        collation: "{{ item.collation | default('utf8mb4_bin') }}"
        encoding: "{{ item.encoding | default('utf8mb4') }}"
        state: "{{ item.state | default('present') }}"
      with_items: "{{ schemas }}"
  suil: |
    databases: !CODE |
      [database(item.name, server = "mariadb", collation = item.get("collation", "utf8mb4_bin"),
                encoding = item.get("encoding", "utf8mb4"), ensure = item.get("state"))
       for item in vars.schemas]
  resources:
    database shop: {ensure: present, collation: utf8mb4_bin, encoding: utf8mb4}
    database wiki: {collation: latin1_bin, encoding: latin1}
    database old: {ensure: absent}

- source: geerlingguy/ansible-role-security, tasks/ssh.yml
  vars: |
    admins: [anna, ben]
  ansible: |
    - name: sudo
      lineinfile:
        dest: /etc/sudoers
        regexp: '^{{ item }}'
        line: '{{ item }} ALL=(ALL) ALL'
        validate: 'visudo -cf %s'
      with_items: "{{ admins }}"
      when: admins | length > 0
  suil: |
    sudo: !CODE |
      [line("/etc/sudoers", match = "^" + item, line = item + " ALL=(ALL) ALL", validate = "visudo -cf %s")
       for item in vars.admins]
  resources:
    "line /etc/sudoers: ^anna": {line: anna ALL=(ALL) ALL}
    "line /etc/sudoers: ^ben": {line: ben ALL=(ALL) ALL}

- source: singleplatform-eng/ansible-users, tasks/main.yml
  vars: |
    leavers: [{login: anna}, {login: ben}]
    own_groups: yes
  ansible: |
    - name: old groups
      group: name="{{item.login}}" state=absent
      with_items: leavers
      when: own_groups
  suil: |
    old groups: !CODE |
      [group(item.login, ensure = "absent") for item in vars.leavers if vars.own_groups]
  further_characters: 2
  resources:
    group anna: {ensure: absent}
    group ben: {ensure: absent}

- source: dev-sec/ansible-collection-hardening, roles/os_hardening/tasks/sysctl.yml
  vars: |
    manage_filter: yes
  ansible: |
    - name: filter
      template:
        src: filter.j2
        dest: /etc/default/filter
        mode: "0644"
      when:
        - manage_filter
        - ansible_facts.os_family == 'Debian'
  suil: |
    filter: !CODE |
      file("/etc/default/filter", template = "filter.j2", mode = "0644")
      if vars.manage_filter and suil.family == "debian" else None
  further_characters: 3
  resources:
    file /etc/default/filter: {mode: "0644", sha256: "on\n"}

- source: kubernetes-sigs/kubespray, roles/kubernetes/preinstall/tasks/0050-create_directories.yml
  vars: |
    classes: {fast: {folder: /mnt/fast}, slow: {folder: /mnt/slow}}
    volume_mode: "0700"
    has_volumes: yes
  ansible: |
    - name: volumes
      file:
        path: "{{ classes[item].folder }}"
        state: directory
        owner: root
        group: root
        mode: "{{ volume_mode }}"
      with_items: "{{ classes.keys() | list }}"
      when:
        - inventory_hostname in groups['storage']
        - has_volumes
  suil: |
    volumes: !CODE |
      [directory(item.folder, owner = "root", group = "root", mode = vars.volume_mode)
       for item in vars.classes.values() if "storage" in roles and vars.has_volumes]
  resources:
    directory /mnt/fast: {owner: root, mode: "0700"}
    directory /mnt/slow: {owner: root, mode: "0700"}

- source: roots/trellis, roles/wordpress-setup/tasks/main.yml
  vars: |
    web_user: www-data
    web_root: /srv/www
    has_jobs: yes
    blogs:
      a.example.com: {network: {enabled: yes}}
      b.example.com: {network: {enabled: yes}, minutes: "*/5", release: live}
      c.example.com: {network: {enabled: no}}
  ansible: |
    - name: jobs
      cron:
        name: "{{ item.key }} jobs"
        minute: "{{ item.value.minutes | default('*/30') }}"
        user: "{{ web_user }}"
        job: "cd {{ web_root }}/{{ item.key }}/{{ item.value.release | default('current') }} && ./jobs"
        cron_file: "blog-{{ item.key | replace('.', '_') }}"
        state: "{{ (has_jobs and item.value.network.enabled) | ternary('present', 'absent') }}"
      loop: "{{ blogs | dict2items }}"
  suil: |
    jobs: !CODE |
      [cron("blog-" + key.replace(".", "_"), schedule = value.get("minutes", "*/30") + " * * * *", user = vars.web_user,
            command = "cd %s/%s/%s && ./jobs" % (vars.web_root, key, value.get("release", "current")),
            ensure = "present" if vars.has_jobs and value.network.enabled else "absent")
       for key, value in vars.blogs.items()]
  resources:
    cron blog-a_example_com: {sha256: "*/30 * * * * www-data cd /srv/www/a.example.com/current && ./jobs\n"}
    cron blog-b_example_com: {sha256: "*/5 * * * * www-data cd /srv/www/b.example.com/live && ./jobs\n"}
    cron blog-c_example_com: {ensure: absent}

- source: sovereign/sovereign, roles/common/tasks/ufw.yml
  module: firewall
  ansible: |
    - name: allow
      ufw: rule=allow port={{ item }} proto=tcp
      with_items:
        - 25
        - 465
        - 993
  suil: |
    allow: !CODE '[{"port": item} for item in [25, 465, 993]]'
  resources:
    file /etc/nftables.conf: {lines: [tcp dport 25 accept, tcp dport 465 accept, tcp dport 993 accept]}

- source: geerlingguy/ansible-role-docker, tasks/main.yml
  vars: |
    add_source: yes
    source_url: https://packages.example.com
    source_name: engine
    distribution: Debian
    channel: stable
    fingerprint: 0123456789ABCDEF0123456789ABCDEF01234567
  ansible: |
    - name: source
      apt_repository:
        repo: >-
          deb [arch={{ ansible_facts.architecture }}]
          {{ source_url }}/{{ distribution | lower }}
          {{ ansible_facts['lsb']['codename'] | default(ansible_facts.get('distribution_release', '')) }}
          {{ channel }}
        filename: "{{ source_name }}"
      when: add_source | bool and ansible_facts.os_family == 'Debian'
  suil: |
    source: !CODE |
      repository(vars.source_name, uris = vars.source_url + "/" + vars.distribution.lower(), suites = suil.codename,
                 components = vars.channel, architectures = suil.architecture,
                 key = vars.source_url + "/key", fingerprint = vars.fingerprint)
      if vars.add_source and suil.family == "debian" else None
  resources:
    repository engine:
      /etc/apt/sources.list.d/engine.sources:
        sha256: |
          Types: deb
          URIs: https://packages.example.com/debian
          Suites: bookworm
          Components: stable
          Architectures: x86_64
          Signed-By: /etc/apt/keyrings/engine.asc

- source: ansible/ansible-examples, mongodb/roles/mongod/tasks/main.yml
  ansible: |
    - name: shards
      command: creates=/var/lock/shard-{{ inventory_hostname }} /etc/init.d/shard-{{ inventory_hostname }} start
      delegate_to: '{{ item }}'
      with_items: groups.storage
  lookups: |
    peers: !LOOKUP {role: storage, field: suil.node}
  suil: |
    shards: !CODE |
      [command(item, run = "/etc/init.d/shard-%s start" % item, creates = "/var/lock/shard-" + item) for item in vars.peers]
  further_characters: 1
  resources:
    command node-1: {run: /etc/init.d/shard-node-1 start, creates: /var/lock/shard-node-1}
    command node-2: {run: /etc/init.d/shard-node-2 start, creates: /var/lock/shard-node-2}
