config:
  package compiler: {name: g++, version: "4:12*", pin: yes}
  package tmux: {version: 3.3a-3, pin: no}
resources:
  - package g++
  - file /etc/apt/preferences.d/suil-g__.pref: {content: "Package: g++\nPin: version 4:12*\nPin-Priority: 1000\n"}
  - package tmux
  - in_force pins of packages
