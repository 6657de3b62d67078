# shellcheck shell=sh
mkdir -p data 'app/a [b]' && touch data/key app/own app/file && chmod 700 data && chmod 600 data/key app/own
mount --bind data 'app/a [b]' && mount --bind data/key app/file
# The second run finds a folder of another user.
for owner in root nobody; do
    apply 0 "directory('@/app', recursive = True, owner = '$owner', mode = '0755')"
    [ "$(stat -c '%U %a' data data/key app/own | xargs)" = "root 700 root 600 $owner 644" ]
done
