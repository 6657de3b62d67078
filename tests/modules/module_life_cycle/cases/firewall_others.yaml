# firewalld, and rules that netfilter-persistent loads at boot.
before: |
  install_packages firewalld polkitd nftables iptables
  systemctl enable --now firewalld; soon firewall-cmd --state
  firewall-cmd --permanent --add-rich-rule 'rule family=ipv4 source address=198.51.100.0/24 drop'
  firewall-cmd --permanent --zone drop --add-source 203.0.113.0/24; firewall-cmd --permanent --add-masquerade; firewall-cmd --reload
whole: has 203.0.113.0/24 cat /etc/firewalld/zones/drop.xml
steps:
  - data: "{modules: [firewall], firewall: {allow: [{port: 8080}]}}"
    fails: ["/etc/firewalld/zones/public.xml:", <masquerade/>, so suil does not change]
    holds: is running firewall-cmd --state; lacks suil nft list tables
  - run: firewall-cmd --permanent --remove-masquerade; firewall-cmd --reload
    take_over: nftables
    says: ['<rule family="ipv4"> <source address="198.51.100.0/24"/> <drop/> </rule>', 'drop.xml:5: <source address="203.0.113.0/24"/>']
    holds: lacks firewalld nft list tables; has 8080 nft list table inet suil; has disabled systemctl show -P UnitFileState firewalld
  - run: |
      install_packages iptables-persistent; systemctl enable netfilter-persistent
      iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT; iptables -A INPUT -p tcp --dport 22 -j ACCEPT; iptables -P INPUT DROP
      netfilter-persistent save; iptables -A INPUT -p tcp --dport 8080 -j ACCEPT
    fails: ["the TCP port `8080` is closed at boot by /etc/iptables/rules.v4"]
  - run: netfilter-persistent save
    holds: has 8080 nft list table inet suil; has 8080 iptables -S
