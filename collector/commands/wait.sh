# shellcheck shell=sh
# Waits for programs after a restart, and restarts the machine.

# wait_for SECONDS TEST: runs TEST each second until it succeeds, for at most SECONDS. The output of the last attempt is the
# error message.
wait_for() {
    read -r wait_end _ </proc/uptime
    wait_end=$((${wait_end%%.*} + $1))
    while :; do
        try_probe "$2" && return 0
        read -r wait_now _ </proc/uptime
        if [ "${wait_now%%.*}" -ge "$wait_end" ]; then break; fi
        sleep 1
    done
    [ -z "$wait_said" ] || printf '%s\n' "$wait_said" | tail -n 5 >&2
    fail "suil waited for $1 s"
}

# try_probe TEST: runs it once, and sets wait_said to its output.
try_probe() {
    wait_said=$(
        exec 2>&1 </dev/null
        set +eu
        bypass_proxy_for_loopback
        eval "$1"
    )
}

# bypass_proxy_for_loopback [URL]: a proxy would answer for its own machine, and not for the node. Only for a subshell.
# shellcheck disable=SC2120
bypass_proxy_for_loopback() {
    no_proxy=${no_proxy:-${NO_PROXY:-}}
    [ "$no_proxy" != '*' ] || return 0

    bypass_host=${1:+${1#*://}}
    bypass_host=${bypass_host%%/*}
    bypass_host=${bypass_host##*@}
    case $bypass_host in 127.*) no_proxy=${bypass_host%%:*}${no_proxy:+,$no_proxy} ;; esac
    no_proxy=localhost,127.0.0.1,::1,0.0.0.0${no_proxy:+,$no_proxy}
    export no_proxy NO_PROXY="$no_proxy"
}

# is_listening PORT: true if a program of the node accepts TCP connections at PORT.
is_listening() {
    cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk -v port="$(printf :%04X "$1")" '
        $4 == "0A" && substr($2, length($2) - 4) == port { found = 1 }
        END { exit !found }' || refuse "nothing listens on port $1"
}

# is_there PATH
is_there() {
    [ -e "$1" ] || refuse "$1 does not exist"
}

# responds URL STATUS: true if the URL is answered with this status. All users can read the arguments of processes.
responds() {
    bypass_proxy_for_loopback "$1"
    if need curl; then
        respond_status=$(printf 'url = "%s"\n' "$1" | curl -sS -m 10 -o /dev/null -w '%{http_code}' -K -) || return 1
    elif need wget; then
        case $1 in *[?@]*) refuse "a URL with a password or a query needs curl on the node" || return 1 ;; esac
        respond_status=$(wget -S -T 10 -O /dev/null -- "$1" 2>&1 | awk '$1 ~ /^HTTP\// { status = $2 } END { print status }')
    else
        refuse "neither curl nor wget is on the node" || return 1
    fi
    [ "$respond_status" = "$2" ] || refuse "the URL returns status ${respond_status:-none}"
}

# boot_mark: answers with a mark that is different after each start of the machine. A container may have the boot_id of its host.
boot_mark() {
    local mark_id mark_line
    read -r mark_id </proc/sys/kernel/random/boot_id
    read -r mark_line </proc/1/stat
    # shellcheck disable=SC2086 # the fields are numbers and one letter
    set -- ${mark_line##*) }
    shift 19
    suil_answer boot "mark=$mark_id $1"
}

# restart_machine: begins the restart. The session ends with the machine.
restart_machine() {
    sync
    if [ -d /run/systemd/system ]; then systemctl reboot; else reboot; fi
}

# has_booted: true if the services of the machine have started, whether they work or not.
has_booted() {
    if [ ! -d /run/systemd/system ]; then return 0; fi
    case $(systemctl is-system-running 2>/dev/null) in
    initializing | starting) refuse "the machine is still starting" ;;
    esac
}
