config: {items: [{names: [mail.example.com], by: standalone}]}
others: {nginx: {sites: [{name: www.example.com}]}}
fails: nginx has port 80
