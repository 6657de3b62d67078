# shellcheck shell=sh disable=SC2154
# Prints each of `addresses` on which the server does not listen.
cd "$data" || exit
command -v ss >/dev/null && sockets=$(ss -Hltn "sport = :$(sed -n 4p postmaster.pid)") || exit 0
for address in $addresses; do
    case $sockets in
    *" $address:"* | *" 0.0.0.0:"[0-9]*) ;;
    *) printf '%s\n' "the server does not listen on $address" ;;
    esac
done
