config: {items: [{names: [mail.example.com], by: standalone}]}
others: {nginx: {sites: [{name: www.example.com}]}}
fails: nginx listens on port 80
