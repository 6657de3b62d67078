config:
  files: {/etc/app.conf: {content: a, secret: abcdefgh}}
fails: has `content` and `secret`
