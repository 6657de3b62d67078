# shellcheck shell=sh
# play.sh SUIL STORY TOOLS FOLDER: runs STORY.sh in FOLDER/node, which `@` stands for. Needs a mount namespace of its own.
set -eu
suil=$1 story=$PWD/$2.sh top=$4 node=$4/node
mount -t tmpfs -o mode=755 tmpfs "$top"
# The lock of the node and its pending triggers are there.
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o mode=755 tmpfs /var/lib
if [ "$3" = busybox ]; then
    mount -t tmpfs -o mode=755 tmpfs /usr/local/sbin
    busybox --install -s /usr/local/sbin
    mount --bind "$(command -v busybox)" /bin/sh
fi
export HOME="$top" XDG_STATE_HOME="$top/state" COLUMNS=300
umask 022
mkdir -p "$node" "$top/work/data/nodes" "$top/work/data/roles" "$top/work/modules/app/code"
cd "$top/work"
echo '{deployment: {transport: local, sudo: no}, hierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]}' >data/common.yaml
echo 'role: app' >data/nodes/n1.yaml
echo 'modules: [app]' >data/roles/app.yaml
echo 'Config = schema()' >modules/app/code/config.star
cd "$node"

# apply STATUS RESOURCES [FLAG]
apply() {
    printf 'def resources(config):\n    return [%s]\n' "$2" | sed "s|@/|$node/|g" >"$top/work/modules/app/code/main.star"
    (cd "$top/work" && "$suil" apply --node n1 --confirm ${3:+"$3"}) >"$top/said" 2>&1 && status=0 || status=$?
    sed -i "s|$node|@|g" "$top/said"
    [ "$status" = "$1" ]
}

says() {
    grep -qF -e "$1" "$top/said"
}

omits() {
    ! says "$1"
}

# refused RESOURCES WORDS: already the plan fails.
refused() {
    apply 1 "$1" && says "$2" && ! grep -qs '"ended"' "$top/work/.runs/latest/events.jsonl"
}

# pack NAME: makes an archive, and prints the attributes for it.
pack() {
    mkdir -p "$top/$1/up" && echo "$1" | tee "$top/$1/version" >"$top/$1/settings" && tar -cf "$top/$1.tar" -C "$top/$1" .
    printf 'source = "%s", sha256 = "%.64s"' "$top/$1.tar" "$(sha256sum <"$top/$1.tar")"
}

# commit TAG: adds a commit to the repository @/repo.
commit() {
    git init -q repo && echo "$1" >repo/version && git -C repo add . &&
        git -C repo -c user.name=a -c user.email=a@example.com commit -qm "$1" && git -C repo tag "$1"
}

trap 'cat "$top/said" >&2' EXIT
set -x
# shellcheck disable=SC1090 # one of several
. "$story"
