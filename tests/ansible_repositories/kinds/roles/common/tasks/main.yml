- apt: {update_cache: true, cache_valid_time: 3600}
  tags: lists
- package: name=cron,acl,git
- group: name=app gid=2100 system=no
