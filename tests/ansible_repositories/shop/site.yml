- hosts: web
  become: true
  roles:
    - {role: shop, shop_port: 8080}
