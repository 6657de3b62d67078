- name: Install nginx
  apt: name=nginx
- name: Create the folders
  file: path={{ shop_root }}/{{ item }} state=directory owner=www-data
  loop: [public, uploads]
- name: Configure the site
  template: src=shop.conf.j2 dest=/etc/nginx/conf.d/shop.conf
  notify: reload nginx
- name: Make the session key
  command: openssl rand -out {{ shop_root }}/session.key 32
