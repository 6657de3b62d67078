the module of a key is loaded at boot, before the keys are set:
  facts:
    sysctl net.netfilter.nf_conntrack_max: {state: present, value: "9", lines: "net.netfilter.nf_conntrack_max = 9\n", module: nf_conntrack, module_saved: "no"}
    sysctl net.bridge.bridge-nf-call-iptables: {state: absent, module: br_netfilter, module_saved: "no"}
    sysctl net.sctp.rto_min: {state: absent, lines: "net.sctp.rto_min = 5\n", module: sctp, module_saved: "no"}
  resources:
    - {kind: sysctl, name: net.netfilter.nf_conntrack_max, value: 9}
    - {kind: sysctl, name: net.bridge.bridge-nf-call-iptables, value: 1}
    - {kind: sysctl, name: net.sctp.rto_min, value: 5, now: false}
  plan: |
    Change: set net.netfilter.nf_conntrack_max to 9 (guards access)
      module at boot: - -> nf_conntrack
      $ sysctl_save_module /etc/modules-load.d/suil-net.netfilter.nf_conntrack_max.conf nf_conntrack
    Change: set net.bridge.bridge-nf-call-iptables to 1 (it loads the kernel module br_netfilter)
      saved: - -> 1
      now: - -> 1
      module at boot: - -> br_netfilter
      $ modprobe br_netfilter
      $ sysctl_now /proc/sys/net/bridge/bridge-nf-call-iptables 1
      $ sysctl_save /etc/sysctl.d/90-suil.conf net.bridge.bridge-nf-call-iptables 1
      $ sysctl_save_module /etc/modules-load.d/suil-net.bridge.bridge-nf-call-iptables.conf br_netfilter
a module that the data loads needs no second file:
  facts:
    kernel_module sctp: {loaded: "no", saved: "no"}
    sysctl net.sctp.rto_min: {state: absent, module: sctp, module_saved: "no"}
  resources: [{kind: kernel_module, name: sctp}, {kind: sysctl, name: net.sctp.rto_min, value: 5}]
  plan: |
    Change: load the kernel module sctp
      loaded: no -> yes
      saved: no -> yes
      $ kernel_module_load sctp now
    Change: set net.sctp.rto_min to 5 (/proc/sys/net/sctp/rto_min must come with what this plan loads)
      saved: - -> 5
      now: - -> 5
      $ sysctl_now /proc/sys/net/sctp/rto_min 5
      $ sysctl_save /etc/sysctl.d/90-suil.conf net.sctp.rto_min 5
a removed key no longer loads its module:
  facts:
    sysctl net.sctp.rto_min: {state: absent, lines: "net.sctp.rto_min = 5\n", module: sctp, module_saved: own}
  resources: [{kind: sysctl, name: net.sctp.rto_min, ensure: absent}]
  plan: |
    Remove: remove net.sctp.rto_min from /etc/sysctl.d/90-suil.conf
      saved: 5 -> -
      $ sysctl_save /etc/sysctl.d/90-suil.conf net.sctp.rto_min
      $ rm -f -- /etc/modules-load.d/suil-net.sctp.rto_min.conf
a key in a file that the boot does not read, or reads early, holds after a boot:
  facts:
    sysctl vm.a: {state: present, value: "1", lines: "vm.a = 1\n", read_as: ""}
    sysctl vm.b: {state: present, value: "1", lines: "vm.b = 1\n", read_as: /etc/sysctl.d/99-sysctl.conf, later: "/etc/sysctl.d/99-z.conf:1:vm.b=2\n"}
    sysctl vm.c: {state: present, value: "1", lines: "vm.c = 1\n", read_as: "", later: "/etc/sysctl.d/zz-suil.conf:1:vm.c = 1\n"}
  resources:
    - {kind: sysctl, name: vm.a, value: 1, file: /etc/sysctl.conf}
    - {kind: sysctl, name: vm.b, value: 1, file: /etc/sysctl.conf}
    - {kind: sysctl, name: vm.c, ensure: absent, file: /etc/sysctl.conf}
  plan: |
    Change: set vm.a to 1
      after a boot: not set, because /etc/sysctl.conf is not read -> 1
      $ sysctl_save /etc/sysctl.d/zz-suil.conf vm.a 1
    Change: set vm.b to 1
      after a boot: 2 by /etc/sysctl.d/99-z.conf:1 -> 1
      $ sysctl_save /etc/sysctl.d/zz-suil.conf vm.b 1
    Remove: remove vm.c from /etc/sysctl.conf (the running kernel keeps 1 until the next boot)
      saved: 1 -> -
      $ sysctl_save /etc/sysctl.conf vm.c
      $ sysctl_save /etc/sysctl.d/zz-suil.conf vm.c
