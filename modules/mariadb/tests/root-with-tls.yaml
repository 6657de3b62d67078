config: {users: [{name: root, password: one, tls: yes}]}
fails: suil logs in as this user
