config: {textfiles: /var/lib/my metrics}
fails: cannot be passed on
