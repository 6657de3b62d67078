# shellcheck shell=sh disable=SC2154
commit v1
wanted='checkout("@/home/co", repo = "@/repo")'
apply 0 "$wanted"
mkdir home/co/uploads && chown nobody home/co/uploads && commit v2
apply 0 "$wanted"

mkdir -m 777 ran
git -C home/co config core.fsmonitor "touch $node/ran/\$(id -un); false"
for path in home/co/.git/config home/co/.git/hooks home/co home; do
    chown nobody $path
    refused "$wanted" "the user nobody can change @/$path"
    [ $path = home ] || chown root $path
done
apply 0 'checkout("@/home/co", repo = "@/repo", owner = "nobody")'
# The settings of that user would run as root.
chown root home
refused "$wanted" 'the user nobody can change @/home/co'
[ ! -e ran/root ]
