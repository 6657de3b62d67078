# shellcheck shell=sh disable=SC2154
# Prints each of `ports` on which only processes outside the service `unit` listen.
for port in $ports; do
    sockets=$(ss -Hltnp "sport = :$port" 2>/dev/null) other=''
    while [ "${sockets#*pid=}" != "$sockets" ]; do
        sockets=${sockets#*pid=} pid=${sockets%%,*}
        while read -r group; do
            case $group/ in */"$unit"/*) continue 3 ;; esac
            other=$pid
        done 2>/dev/null <"/proc/$pid/cgroup"
    done
    [ -z "$other" ] || printf '%s\n' "port \`$port\` is already used by $(cat "/proc/$other/comm") (pid $other)"
done
