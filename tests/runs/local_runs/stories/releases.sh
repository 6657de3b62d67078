# shellcheck shell=sh disable=SC2154
# release NAME RESOURCES
release() {
    apply 0 "$2, link('@/shop/current', target = '$1'), old_releases('@/shop', current = '$1', repo = '@/repo')"
}

unpack() {
    archive=$(pack "$1") name=$(sha256sum <"$top/$1.tar" | cut -c 1-12)
    release "$name" "archive('@/shop/$name', $archive), checkout('@/shop/declared', repo = '@/repo')"
}

program=$(echo run | sha256sum | cut -c 1-12)
mkdir -p shop/data shop/0123456789ab "shop/$program" && touch shop/0123456789ab/shop && echo run >"shop/$program/shop"
commit v1 && git clone -q "$node/repo" shop/by-hand
release v1 'checkout("@/shop/v1", repo = "@/repo")'
unpack 1 && first=$name
says "remove the old release @/shop/$program"
[ -d shop/v1 ]
unpack 2 && changed=$name && touch "shop/$name/up/photo"
says 'remove the old release @/shop/v1'
unpack 3 && mounted=$name && mount --bind shop/data "shop/$name/up"
[ ! -e "shop/.$first.archive" ]
unpack 4 && before=$name
unpack 5
[ "$(ls shop)" = "$(printf '%s\n' data 0123456789ab by-hand declared current "$changed" "$mounted" "$before" "$name" | sort)" ]
