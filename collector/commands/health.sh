# shellcheck shell=sh disable=SC2154
# Reads the health checks, and the services that run. The session sets suil_folder.
# A request may take `health_limit` seconds. If `health_only` is set, only the subjects on its lines are asked, one at a time.

# health_answer NUMBER SUBJECT RESULT: tells suil a result of the check with this number. SUBJECT is empty unless the check has several.
# A first word that decides the verdict has a field of its own, in which suil masks no secrets.
health_answer() {
    local health_word="${3%%[ /]*}"
    case $health_word in works | fails | lacks | unknown | [0-9][0-9][0-9]) ;; *) health_word='' ;; esac
    suil_answer health "check=$1" "subject=$2" "word=$health_word" "text=${3#"$health_word"}"
}

# health_test NUMBER TEST: the result is `works`, or `fails` and the last line of the test. It gets ten seconds.
health_test() {
    health_file=$suil_folder/health-$1
    [ ! -e "$health_file" ] || rm -f -- "$health_file" "$health_file-pipe" "$health_file-late"
    mkfifo "$health_file-pipe"

    # Only the end of the output is stored, however much the test prints.
    tail -c 4096 >"$health_file" 2>/dev/null <"$health_file-pipe" &
    health_reader=$!
    (
        set +eu
        export SUIL_CHECK="$suil_name-$health_reader"
        bypass_proxy_for_loopback
        cd / && eval "$2"
    ) >"$health_file-pipe" 2>&1 </dev/null &
    health_pid=$!
    health_stop_late_test >/dev/null 2>&1 </dev/null &
    health_timer=$!

    if wait "$health_pid" 2>/dev/null; then
        health_result=works
    else
        wait "$health_reader" 2>/dev/null || :
        health_result="fails $(health_print_last_line <"$health_file")"
    fi

    if [ -e "$health_file-late" ]; then
        wait "$health_timer" || :
        health_result='fails no answer in 10 s'
    else
        kill "$health_timer" 2>/dev/null || :
    fi
    health_answer "$1" '' "$health_result"
}

# A part of a long line could be a part of a secret, which suil would not recognise.
health_print_last_line() {
    tr -d '\000' | awk '{ last = $0 } END { print (length(last) > 1000 ? "its last line is too long to show" : last) }'
}

# Ends the test with everything that it has started. A process that has left its parent still has the variable.
health_stop_late_test() {
    set +eu
    for _ in 1 2 3 4 5 6 7 8 9 10; do sleep 1; done
    true >|"$health_file-late"

    kill -STOP "$health_pid"
    for _ in 1 2; do
        suil_below "$health_pid"
        # shellcheck disable=SC2046,SC2086 # numbers
        kill -KILL $suil_found $(grep -lsF "SUIL_CHECK=$suil_name-$health_reader" /proc/[0-9]*/environ | cut -d / -f 3)
    done
    kill -KILL "$health_pid" "$health_reader"
}

# health_url NUMBER URL: the result is the status, 000 without an answer, or empty if the node has no program to ask.
health_url() {
    health_answer "$1" '' "$(request_status "$2")"
}

# health_urls NUMBER SCRIPT: the same for each line `URL [ADDRESS]` that the script prints, eight at a time.
health_urls() {
    health_list=$(
        set +eu
        bypass_proxy_for_loopback
        cd / && eval "$2" 2>/dev/null </dev/null
    ) || :
    [ -n "$health_list" ] || return 0
    if [ -n "${health_only:-}" ]; then
        printf '%s\n' "$health_list" | while read -r health_line health_address; do
            ! health_asks "$health_line" || health_answer "$1" "$health_line" "$(request_status "$health_line" "$health_address")"
        done
        return 0
    fi
    if need curl && health_share_curl "$1"; then return 0; fi

    printf '%s\n' "$health_list" | {
        health_count=0
        while read -r health_line health_address; do
            health_answer "$1" "$health_line" "$(request_status "$health_line" "$health_address")" &
            health_count=$((health_count + 1))
            [ $((health_count % 8)) != 0 ] || wait
        done
        wait
    }
}

# health_asks TEXT: true unless only other subjects than those with this text are asked. A subject in which suil has masked a
# secret cannot be recognised here, so then all are asked.
health_asks() {
    case ${health_only:-$1} in *"$1"* | *‹*) ;; *) return 1 ;; esac
}

# health_probes NUMBER SCRIPT: each line that the script prints is a subject, a tab and its result. It runs beside the
# other checks, until health_await_probes.
health_probes() {
    (
        set +eu
        bypass_proxy_for_loopback
        cd / && eval "$2" 2>/dev/null </dev/null
    ) | while IFS= read -r health_line; do
        case $health_line in *'	'*) health_answer "$1" "${health_line%%'	'*}" "${health_line#*'	'}" ;; esac
    done &
    health_probing="${health_probing-} $!"
}

health_await_probes() {
    for health_prober in ${health_probing-}; do wait "$health_prober" || :; done
    health_probing=
}

# health_share_curl NUMBER: asks all of health_list with one curl. Fails if curl is older than 7.68, or a line needs escapes or a proxy.
health_share_curl() {
    local health_config health_answers health_status health_line health_address
    case $health_list in *[\"%\\]*) return 1 ;; esac

    health_config=$(printf '%s\n' "$health_list" | while read -r health_line health_address; do
        [ -n "$health_address" ] || exit 1
        printf '%s\n' next silent globoff insecure 'connect-timeout = 5' "max-time = $health_limit" \
            'output = /dev/null' 'noproxy = *' 'header = "Connection: close"' \
            "url = \"$health_line\"" "connect-to = \"::$health_address:\"" "write-out = \"%{http_code} $health_line\\n\""
    done) || return 1

    health_answers=$(printf '%s\n' "${health_config#next}" | curl -sZ --parallel-immediate --parallel-max 8 -K - 2>/dev/null) || :
    [ -n "$health_answers" ] || return 1
    printf '%s\n' "$health_answers" | while read -r health_status health_line; do
        health_answer "$1" "$health_line" "$health_status"
    done
}

# request_status URL [ADDRESS]: with ADDRESS, it connects there and accepts any certificate.
request_status() {
    if need curl; then
        bypass_proxy_for_loopback "$1"
        printf 'url = "%s"\n' "$1" | curl -sg --connect-timeout 5 -m "$health_limit" -o /dev/null -w '%{http_code}' \
            ${2:+-k --noproxy "*" --connect-to "::$2:"} -K - || :
        return
    fi
    # A minimal Debian has neither curl nor wget.
    request_host=${1#*://} request_path=/
    case $request_host in */*) request_path=/${request_host#*/} request_host=${request_host%%/*} ;; esac
    case $request_host in
        *@*) return 0 ;;
        *:*[0-9]) request_port=${request_host##*:} request_name=${request_host%:*} ;;
        *) request_name=$request_host && case $1 in https:*) request_port=443 ;; *) request_port=80 ;; esac ;;
    esac
    request_to=${2:-$request_name}
    request_bare=${request_to#"["}
    # shellcheck disable=SC2016 # bash replaces them
    case $1 in
        https:*) set -- openssl s_client -quiet -connect "$request_to:$request_port" -servername "$request_name" ;;
        *) set -- bash -c 'exec 3<>"/dev/tcp/$0/$1" && cat >&3 && head -n 1 <&3' "${request_bare%"]"}" "$request_port" ;;
    esac
    need "$1" && need timeout || return 0
    printf 'GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$request_path" "$request_host" |
        timeout "$health_limit" "$@" 2>/dev/null |
        awk 'NR == 1 && /^HTTP\// { status = $2 + 0 } END { printf "%03d", status }'
}

# health_services [UNIT…]: tells suil what list_services prints.
health_services() {
    suil_answer services "listing=$(list_services "$@")"
}

# list_services [UNIT…]: prints all services that run, and these units, as systemd does. Then it prints `StopJob=UNIT` for each of
# them that systemd has stopped, `CleanExit=UNIT` for each that it has restarted after a successful exit, `Age=UNIT SECONDS`, and
# `Listener=ADDRESS [PID UNIT]` for each TCP port and `Peer=ADDRESS UNIT` for each outgoing connection, in the form of /proc/net/tcp.
list_services() {
    [ -d /run/systemd/system ] || return 0

    # systemd and the tables of sockets are both slow, so they are read at once.
    {
        list_unit_states "$@" </dev/null
        echo %
        # shellcheck disable=SC2012 # busybox has no `find -lname`
        ls -l /proc/[0-9]*/fd /dev/null 2>/dev/null
    } | add_ages_and_sockets
}

list_unit_states() {
    list_units=$(systemctl show -p Id,Names,ActiveState,SubState,Result,ExecMainCode,NRestarts,UnitFileState,MainPID,KillMode \
        -p TriggeredBy,PartOf,Requires,BindsTo,Conflicts,ConflictedBy,Restart \
        --state=running -- '*.service' "$@") || :
    printf '%s\n\n' "$list_units"

    case $list_units in *ActiveState=inactive* | *ActiveState=failed*) printf '%s\n\n' "$list_units" | list_stop_jobs ;; esac
    case $list_units in *NRestarts=[1-9]*) printf '%s\n\n' "$list_units" | list_clean_exits ;; esac
}

list_clean_exits() {
    awk -F = 'NF { value[$1] = $2 } !NF && value["NRestarts"] > 0 && value["Restart"] ~ /^(always|on-success)$/ { print value["Id"] }' |
        while IFS= read -r list_unit; do
            if service_has_exited_cleanly "$list_unit"; then printf 'CleanExit=%s\n' "$list_unit"; fi
        done
}

# The state of an inactive or failed unit does not show whether it has ended by itself, but the last job in its log does.
list_stop_jobs() {
    awk -F = '$1 == "Id" { id = $2 } $1 == "ActiveState" { state = $2 } !NF && state ~ /^(inactive|failed)$/ { print id }' |
        while IFS= read -r list_unit; do
            if journalctl -q -b -n 1 -o export "UNIT=$list_unit" JOB_TYPE=start JOB_TYPE=stop 2>/dev/null </dev/null |
                grep -qx JOB_TYPE=stop; then
                printf 'StopJob=%s\n' "$list_unit"
            fi
        done
}

# add_ages_and_sockets: copies the units on stdin, up to a line `%`, with their ages as in print_process_age. The open files of all
# processes follow that line, and show to whom the sockets belong.
add_ages_and_sockets() {
    awk '
        function read_start(pid, file, line, fields) {
            file = "/proc/" pid "/stat"
            if ((getline line <file) <= 0) return -1
            close(file)
            sub(/.*\) /, "", line)
            split(line, fields, " ")
            return fields[20]
        }
        function read_sockets(file) {
            while ((getline <file) > 0) {
                port = substr($2, length($2) - 3)
                if ($4 == "0A") { addresses["socket:[" $10 "]"] = $2; is_served[port]; listeners = listeners "Listener=" $2 "\n" }
                if ($4 == "01" && !(port in is_served)) peers["socket:[" $10 "]"] = $3
            }
        }
        BEGIN { now = read_start("self"); read_sockets("/proc/net/tcp"); read_sockets("/proc/net/tcp6") }

        $0 == "%" && !is_file { is_file = 1; printf "%s%s", ages, listeners; next }
        !is_file {
            print
            if (/^Id=/) id = substr($0, 4)
            if (/^MainPID=/) pid = substr($0, 9) + 0
            if (NF) next
            if (pid > 0 && (start = read_start(pid)) >= 0) ages = ages "Age=" id " " (now - start) / 100 "\n"
            pid = 0
            next
        }

        /^\/proc\// { split($0, parts, "/"); pid = parts[3]; is_known = 0; next }
        !is_known && ($NF in addresses || $NF in peers) {
            file = "/proc/" pid "/cgroup"
            unit = ""
            while ((getline line <file) > 0) if (match(line, /[^\/]*[.]service/)) unit = substr(line, RSTART, RLENGTH)
            close(file)
            is_known = 1
        }
        $NF in addresses { print "Listener=" addresses[$NF], pid, unit }
        $NF in peers && !seen[peers[$NF], unit]++ { print "Peer=" peers[$NF], unit }'
}

# report_hidden_ports PORT…: tells suil each of these TCP ports that an active ufw or firewalld does not open.
report_hidden_ports() {
    local list_rules list_firewall list_port
    if need ufw && list_rules=$(ufw status verbose 2>/dev/null) && case $list_rules in *'Status: active'*) ;; *) false ;; esac; then
        case $list_rules in *'allow (incoming)'* | *'
Anywhere '*'ALLOW IN'*) return 0 ;; esac
        list_firewall=ufw
        list_rules=$(printf '%s\n' "$list_rules" | awk '/(ALLOW|LIMIT) IN/ { sub(/ +(ALLOW|LIMIT) IN.*/, ""); print }')
    elif need firewall-cmd && list_rules=$(firewall-cmd --get-active-zones 2>/dev/null); then
        list_firewall=firewalld
        list_rules=$(list_firewalld_ports "$list_rules") || return 0
    else
        return 0
    fi

    printf '%s\n' "$list_rules" | awk -v ports="$*" '
        { for (field = 1; field <= NF; field++) if ($field ~ /^[0-9][0-9,:-]*(\/tcp)?$/) rules = rules "," $field }
        END {
            count = split(rules, ranges, ",")
            for (number = split(ports, wanted, " "); number > 0; number--) {
                is_open = 0
                for (at = 1; at <= count; at++) {
                    last = split(ranges[at], ends, /[:-]/)
                    if (last && wanted[number] + 0 >= ends[1] + 0 && wanted[number] + 0 <= ends[last] + 0) is_open = 1
                }
                if (!is_open) print wanted[number]
            }
        }' | while read -r list_port; do suil_answer hidden_port "firewall=$list_firewall" "text=$list_port"; done
}

# list_firewalld_ports ACTIVE_ZONES: prints the ports of these zones and of the default zone. Fails if one of them admits everything.
list_firewalld_ports() {
    for list_zone in $(printf '%s\n' "$1" | awk '/^[^ ]/ && $1 != "docker" { print $1 }') $(firewall-cmd --get-default-zone); do
        list_rules=$(firewall-cmd --zone="$list_zone" --list-all) || return 1
        case $list_rules in *'target: ACCEPT'*) return 1 ;; esac

        printf '%s\n' "$list_rules" | sed -n 's/^ *ports://p; s/.* port port="\([0-9-]*\)".*/\1/p'
        for list_service in $(printf '%s\n' "$list_rules" | sed -n 's/^ *services://p; s/.* service name="\([^"]*\)".*/\1/p'); do
            firewall-cmd --info-service="$list_service" | sed -n 's/^ *ports://p'
        done
    done
}
