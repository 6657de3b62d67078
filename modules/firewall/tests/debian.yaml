node: {ssh_port: 2222}
config:
  allow:
    - {port: 443}
    - {port: 443}
    - {port: 60000-61000, protocol: udp, from: "2001:db8::/32"}
  log: yes
  extra: ip protocol vrrp accept
resources:
  - package nftables
  - in_force ports that the firewall closes
  - in_force clients that the firewall cuts off
  - unit nftables.service.d/suil.conf:
      content: |
        # Written by suil. The service of the package flushes the tables of all software when it stops.
        [Service]
        ExecReload=
        ExecReload=/usr/sbin/nft -f /etc/nftables.conf
        ExecStop=
        ExecStop=-/usr/sbin/nft delete table inet suil
  - file /etc/nftables.conf:
      content: |
        #!/usr/sbin/nft -f
        # Written by suil. Only this table is replaced: the tables of other software stay.
        table inet suil
        delete table inet suil

        table inet suil {
            chain input {
                type filter hook input priority filter; policy drop;
                ct state established,related accept
                ct state invalid drop
                iifname "lo" accept

                # Errors, neighbours and routers, without which IPv6 does not work, and the answers of DHCPv6.
                icmp type { destination-unreachable, time-exceeded, parameter-problem } accept
                icmpv6 type { destination-unreachable, packet-too-big, time-exceeded, parameter-problem, nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert, mld-listener-query } accept
                ip6 saddr fe80::/10 udp dport 546 accept

                # The name server of Podman's networks.
                iifname "podman*" meta l4proto { tcp, udp } th dport 53 accept
                icmp type echo-request accept
                icmpv6 type echo-request accept

                tcp dport 2222 accept
                tcp dport 443 accept
                ip6 saddr 2001:db8::/32 udp dport 60000-61000 accept

                ip protocol vrrp accept

                limit rate 5/minute log prefix "suil dropped: "
            }

            # Ports that containers publish.
            chain published {
                iifname "docker0" return
                iifname "br-*" return
                iifname "podman*" return
                iifname "cni-podman*" return
                meta l4proto tcp ct original proto-dst 443 return
                ip6 saddr 2001:db8::/32 meta l4proto udp ct original proto-dst 60000-61000 return
                drop
            }

            chain forward {
                type filter hook forward priority filter; policy accept;
                ct state established,related accept
                oifname "docker0" ct status dnat jump published
                oifname "br-*" ct status dnat jump published
                oifname "podman*" ct status dnat jump published
                oifname "cni-podman*" ct status dnat jump published
            }
        }
  - service nftables: {enabled: yes, running: yes}
  - command load of the firewall's rules
  - command stop of ufw
  - command stop of firewalld
  - in_force the rules of the earlier firewall
  - in_force the jails of fail2ban that need ufw
  - in_force the jails of fail2ban that need firewalld
  - in_force the ports that ufw has opened
  - in_force the ports that firewalld has opened
  - in_force the open ports of the firewall
  - in_force the new firewall would admit more than the present one
