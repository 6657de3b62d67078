config: {interfaces: {vlan7: {vlan: {id: 7, link: eth0}}}}
fails: which is not in `interfaces`
