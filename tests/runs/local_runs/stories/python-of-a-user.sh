# shellcheck shell=sh disable=SC2154
mkdir -p home/env/bin home/env/lib/site home/env/data && touch home/env/pyvenv.cfg
printf '#!/bin/sh\ntouch %s/ran\n' "$node" >home/env/bin/python3 && chmod +x home/env/bin/python3
wanted='python_environment("@/home/env", packages = ["six"])'
for path in home home/env home/env/lib/site; do
    chown nobody $path
    refused "$wanted" "the user nobody can change @/$path"
    chown root $path
done
chgrp daemon home/env/bin && chmod 775 home/env/bin
refused "$wanted" 'the user daemon can change @/home/env/bin'
chmod 755 home/env/bin
site=home/env/lib/python3.11/site-packages
mkdir -p $site src/app && chown nobody src/app
for path in "$node/src" ../../../../../src "$node/src/app/not/yet"; do
    printf '# A comment\nimport os\n%s' "$path" >$site/app.pth
    refused "$wanted" 'the user nobody can change @/src/app, and the environment imports from'
done
echo "$node/home/env/lib" >$site/app.pth
echo "MAPPING = {'app': '$node/src/app'}" >$site/__editable___app_finder.py
refused "$wanted" 'the user nobody can change @/src/app'
chown root src/app
apply 1 "command('open', run = 'chmod 1777 @/home/env', unless = 'false'), $wanted"
says 'every user can change @/home/env'
[ ! -e ran ]

chmod 755 home/env && chown nobody home/env/data
apply 1 "$wanted"
[ -e ran ]
