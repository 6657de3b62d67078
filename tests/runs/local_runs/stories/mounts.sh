# shellcheck shell=sh disable=SC2154
mkdir data 'a b' && echo kept >data/file && ln -s 'a b' link
apply 0 "archive('@/link/app', $(pack 1))"
purge='directory("@/link/app", ensure = "absent", purge = True)'
for removal in "archive('@/link/app', $(pack 2))" "$purge" 'directory("@/link", only = [])'; do
    mount --bind data link/app/up
    refused "$removal" '@/link/app/up is a mount point'
    umount link/app/up
    mount --bind link/app/up data
    refused "$removal" '@/link/app/up is mounted on @/data'
    umount data
    apply 1 "command('mount', run = 'mount --bind @/link/app/up @/data', unless = 'false'), $removal"
    says '@/a b/app/up is mounted on @/data'
    umount data
    # The plan cannot know this one.
    apply 1 "command('mount', run = 'mount --bind @/data/file @/link/app/settings', unless = 'false'), $removal"
    says '@/a b/app/settings is a mount point'
    umount link/app/settings
    [ "$(cat data/file link/app/version | xargs)" = 'kept 1' ]
done
mount --bind data link/app
refused "$purge" '@/link/app is a mount point'
umount link/app
mkdir lower && mount -t overlay -o "lowerdir=$node/lower:$node/a b/app/up" overlay data
refused "$purge" '@/link/app/up is mounted on @/data'
umount data
mkdir link/app2 && mount --bind data link/app2
apply 0 "$purge"
[ ! -e link/app ]
says @/link/app/version

mkdir -p 'odd/x
../data'
refused 'directory("@/odd", only = [])' 'contains a newline'
