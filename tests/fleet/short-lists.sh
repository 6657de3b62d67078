# shellcheck shell=bash
# Makes a layer for a rootfs in which apt knows only the packages that tests may ask for. apt visits each known package in each call,
# so Debian's 64,000 cost a test about a second every time. `apt-get update` keeps a short list until the mirror has a new one.

# Modules put these names together, so no file contains them.
COMPOSED_NAMES='^(libnginx-mod-|php[0-9.]*-|postgresql-|prometheus-|python3-certbot)'

list_named_packages() { # ROOTFS: the packages that a test, a module or the manual names
    local project=${DRESSED%/tests/*}
    grep -rhoIE --exclude-dir=conformance '[a-z0-9][a-z0-9.+-]*[a-z0-9+]' "$project"/{tests,modules,docs,README.md} |
        awk -v composed="$COMPOSED_NAMES" '
            NR == FNR { is_named[$0] = 1; next }
            $1 == "Package:" && ($2 in is_named || $2 ~ composed) { print $2 }' \
            - "$1"/var/lib/apt/lists/*_main_binary-*_Packages | LC_ALL=C sort -u
}

shorten_lists() { # ROOT FILE_WITH_PACKAGES
    local list kept=$FLEET_DIR/tmp/kept-packages
    # shellcheck disable=SC2016 # dpkg-query replaces it
    { cat "$2" && chroot "$1" dpkg-query -W -f '${Package}\n'; } |
        xargs chroot "$1" apt-cache depends --recurse --no-{suggests,conflicts,breaks,replaces,enhances} | grep '^[a-z0-9]' >"$kept"

    for list in "$1"/var/lib/apt/lists/*_main_binary-*_Packages; do
        awk 'NR == FNR { is_kept[$0] = 1; next } $2 in is_kept { print $0 "\n" }' "$kept" RS= "$list" >"$list.new"
        touch -r "$list" "$list.new"
        mv "$list.new" "$list"
    done
    echo 'Acquire::Languages "none";' >"$1/etc/apt/apt.conf.d/99short-lists"
    chroot "$1" apt-cache gencaches
}

build_short_lists() { # ROOTFS: makes ROOTFS.lists a symlink to the layer. Running nodes keep their earlier layer
    [ -d "$1/var/lib/apt/lists" ] || return 0
    local room=$FLEET_DIR/tmp/lists named=$FLEET_DIR/tmp/named-packages layer
    list_named_packages "$1" >"$named"
    layer=$1.lists-$({ cat "$named" && declare -f shorten_lists; } | md5sum | cut -c1-12)

    if [ ! -d "$layer" ]; then
        ! mountpoint -q "$room/root" || umount "$room/root"
        rm -rf "$room"
        mkdir -p "$room"/{layer,work,root}
        mount -t overlay lists -o "lowerdir=$1,upperdir=$room/layer,workdir=$room/work" "$room/root"
        shorten_lists "$room/root" "$named" >"$FLEET_DIR/build.log"
        umount "$room/root"
        mv "$room/layer" "$layer"
    fi
    ln -sfn "$layer" "$1.lists"
}
