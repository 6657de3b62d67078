# shellcheck shell=sh disable=SC2154
# Tries each site as a visitor would, eight probes at a time. Each probe prints its subject, a tab and its result.

# A visitor must be able to trust it for this name. Who has signed it does not matter.
probe_certificate() { # URL ADDRESS RESULT_OF_A_FAULT
    command -v openssl >/dev/null || return 0
    name=${1#https://} name=${name%/} port=443
    case $name in *:*) port=${name#*:} name=${name%:*} ;; esac

    answer=$(timeout 5 openssl s_client -connect "$2:$port" -servername "$name" </dev/null |
        openssl x509 -noout -serial -dates -checkhost "$name")
    case $answer in *serial=*) ;; *) return 0 ;; esac
    serial=${answer#*serial=} start=${answer#*notBefore=} end=${answer#*notAfter=} now=$(date +%s)
    serial=${serial%%"$newline"*} start=$(date -d "${start%%"$newline"*}" +%s) end=$(date -d "${end%%"$newline"*}" +%s)

    result=works
    [ "${start:-$now}" -le "$now" ] || result="$3/$serial is not valid yet"
    [ "${end:-$now}" -ge "$now" ] || result="$3/$serial has expired"
    case $3:$answer in
        # A renewal is no new fault for an alias that the old certificate has lacked too.
        lacks:*'NOT match'*) result='lacks is for another name' ;;
        *'NOT match'*) result="$3/$serial is for another name" ;;
    esac
    printf 'the certificate of %s\t%s\n' "$1" "$result"
}

# Follows the redirects of a URL for as long as this nginx serves them.
# Sets `url`, `address` and `status` to the last request, `target` to where it leads, and `codes` to all statuses.
follow_redirects() { # URL ADDRESS [HEADER]
    url=$1 address=$2 codes=' '
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        answer=$(curl -sgk -m "$health_limit" -o /dev/null -w '%{http_code} %{redirect_url}' --noproxy '*' \
            --connect-to "::$address:" ${3:+-H "$3"} "$url")
        status=${answer%% *} target=${answer#* } codes="$codes$status "

        host=${target#*://}
        site="site$tab${target%%://*}://${host%%/*}/$tab"
        case $newline$probes in *"$newline$site"*) ;; *) return 0 ;; esac
        address=$newline$probes$newline address=${address#*"$newline$site"}
        url=$target address=${address%%"$newline"*}
    done
    status=endless
}

probe_redirects() { # URL ADDRESS
    command -v curl >/dev/null || return 0
    follow_redirects "$1" "$2"

    # A proxy in front may serve HTTPS. It sends the visitor back here, with this header.
    [ "$target" != "https://${url#http://}" ] || follow_redirects "$url" "$address" 'X-Forwarded-Proto: https'

    # The start page of each site has a check of its own.
    case $status:${url#*://*/} in
        endless:*) result='fails never end' ;;
        3??:*) judge_last_redirect ;;
        *: | 2??:* | 401:*) result=works ;;
        404:*) result="fails end at ${url%%\?*}, which answers 404" ;;
        *) result="lacks end at ${url%%\?*}, which answers $status" ;;
    esac
    printf 'the redirects of %s\t%s\n' "$1" "$result"
}

# Sets `result` for a `target` that this nginx does not serve.
judge_last_redirect() {
    result=works
    [ -n "$target" ] || return 0

    host=${target#*://} host=${host%%[/?]*}
    origin=${target%%://*}://$host/
    result="unknown now lead to $origin, which suil cannot check, because this nginx does not serve it"

    # The name of one of its sites leads to this node, where another program may have that port.
    case $probes in *"://${host%:*}"[:/]*) ;; *) return 0 ;; esac
    answer=$(request_status "$origin" "$address")
    case $origin in
        # A site without a name redirects each visitor to the name that the visitor has used.
        *://localhost[:/]*) ;;
        https:*) answer="$answer $(probe_certificate "$origin" "$address" fails)" ;;
    esac
    case $answer in 000* | *'another name') ;; *) return 0 ;; esac

    # A proxy in front could serve another site, but this one would redirect its requests for ever.
    result="lacks end at $origin, which this node does not serve"
    [ "$target" != "https://${url#http://}" ] || result="fails ${result#lacks }"
}

probe_status() { # URL ADDRESS STATUS
    if command -v curl >/dev/null; then
        follow_redirects "$1" "$2"
    else
        status=$(request_status "$1" "$2") codes=" $status "
    fi
    case $codes in *" $3 "*) result=works ;; *) result="fails/$status is $status, but the data expects $3" ;; esac
    printf 'the status of %s\t%s\n' "$1" "$result"
}

# One served file is enough. The site may refuse some on purpose, so there are three tries.
probe_files() { # URL ADDRESS PREFIX FOLDER
    result="lacks come from $4, which does not exist"
    [ ! -d "$4" ] || result=''

    for file in $(list_static_files "$4"); do
        case $3 in */) url=${1%/}$3$file ;; *) url=${1%/}$3/$file ;; esac
        path=${4%/}/$file
        if curl -sgk -m "$health_limit" --noproxy '*' --connect-to "::$2:" "$url" | cmp -s - "$path"; then
            result=works && break
        fi

        # If nginx cannot read a file, `try_files` answers with an application's page instead.
        status=$(request_status "$url" "$2")
        result="lacks are not served: $url answers $status"
        [ "$status" != 000 ] || result="lacks are not served: $url gives no answer"
        case $status in
            2?? | 403) can_read "$path" || result="fails are not served: the user $user cannot read $path" ;;
        esac
        case $status:$result in
            :*) return 0 ;;
            2??:lacks* | 3??:* | 401:*) result=works && break ;;
        esac
    done
    [ -z "$result" ] || printf 'the files of %s%s\t%s\n' "${1%/}" "$3" "$result"
}

can_read() { # PATH
    # shellcheck disable=SC2016 # the shell of that user replaces it
    [ "$(id -u)" != 0 ] || su -s /bin/sh "$user" -c 'test -r "$0"' "$1"
}

# These files are neither scripts nor hidden, and their names need no escapes.
list_static_files() { # FOLDER
    cd "$1" || return
    set -- -name '*.css'
    for ending in html svg png jpg jpeg gif webp ico woff2; do set -- "$@" -o -name "*.$ending"; done

    LC_ALL=C timeout 3 find . -maxdepth 3 -name '.?*' -prune -o \( "$@" \) ! -path '*[!A-Za-z0-9._/-]*' \
        -type f -size +0 -size -1000k -print | for _ in 1 2 3; do read -r name && printf '%s\n' "${name#./}"; done
}

# Requests from the node itself pass every firewall, so the rules of the module `firewall` are read instead.
probe_ports() {
    [ -n "$public_sites" ] || return 0
    {
        nft list chain inet suil input
        printf '%s\n' "$directives" | find_sites
    } | sites=" $public_sites " awk -F '\t' '
        function is_open(port, at, ranges, ends, last) {
            for (at = split(rules, ranges, " "); at > 0; at--) {
                last = split(ranges[at], ends, "-")
                if (port + 0 >= ends[1] + 0 && port + 0 <= ends[last] + 0) return 1
            }
            return !drops
        }
        $1 == "" && /policy drop/ { drops = 1 }
        $1 == "" && /accept$/ && !/udp dport/ && sub(/.* dport /, "") { gsub(/[^0-9-]+/, " "); rules = rules " " $0 }

        NF == 8 && index(ENVIRON["sites"], " " $1 " ") && $3 !~ /^(127[.]|.::1.$|localhost$)/ {
            if (!($1 in results)) results[$1] = "works"
            if (!is_open($2)) results[$1] = "closed are not all open: the firewall blocks port " $2
        }
        END { for (name in results) print "the ports of http://" name "/\t" results[name] }'
}

tab='	' newline='
'
directives=$(list_directives nginx.conf)
probe_ports &
probes=$(printf '%s\n' "$directives" | list_probes)

printf '%s\n' "$probes" | {
    count=0
    while IFS=$tab read -r kind url address first second; do
        case $kind in
            page) subject="page $url" ;;
            upstreams) subject="$first of $url" ;;
            *) subject="$kind of ${url%/}" ;;
        esac
        health_asks "$subject" || continue

        case $kind in
            certificate) probe_certificate "$url" "$address" "$first" & ;;
            page) probe_page "$url" "$address" & ;;
            redirects) probe_redirects "$url" "$address" & ;;
            status) probe_status "$url" "$address" "$first" & ;;
            upstreams) probe_upstreams "$url" "$address" "$first" "$second" & ;;
            files) probe_files "$url" "$address" "$first" "$second" & ;;
            *) continue ;;
        esac
        count=$((count + 1))
        if [ $((count % 8)) = 0 ] || [ -n "${health_only:-}" ]; then wait; fi
    done
    wait
}
wait
