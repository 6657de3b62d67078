public_name: "{{ inventory_hostname }}.example.com"
