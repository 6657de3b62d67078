# shellcheck shell=sh disable=SC2154
# Prints the servers and limits that end if suil replaces the file `main`. `kept` has the words of the new file and the names and
# ports of the sites, and `includes` the patterns of the files that it reads.
report() {
    case " $kept " in *" $2 "* | *" ${2##*:} "*) ;; *) echo "$main:$line: the $1 $2 would end" ;; esac
}
# is_limit DIRECTIVE WORD
is_limit() {
    case $1 in
        client_max_body_size) [ "${2%[mM]}" != 1 ] ;;
        allow | deny | satisfy | auth_* | limit_req* | limit_conn* | set_real_ip_from | real_ip_* | ssl_verify_* | ssl_client_*) ;;
        *) return 1 ;;
    esac
}
has_server_or_limit() {
    list_directives "$1" | while read -r _ _ name value _; do
        if [ "$name" = listen ] || [ "$name" = server_name ] || is_limit "$name" "$value"; then echo yes; fi
    done | grep -q yes
}
list_directives "$main" | while read -r line depth directive word rest; do
    case $depth:$directive in
        0:stream | 0:mail) report block "$directive" ;;
        *:listen) report port "$word" ;;
        *:server_name) (set -f && for name in $word $rest; do report server_name "$name"; done) ;;
        *:include)
            case $word in /*) ;; *) word=${main%/*}/$word ;; esac
            for file in $word; do
                for other in $includes; do [ "$other" != "$file" ] || continue 2; done
                if [ -f "$file" ] && has_server_or_limit "$file"; then echo "$main:$line: nginx would no longer read $file"; fi
            done
            ;;
        1:*) ! is_limit "$directive" "$word" || report limit "$directive" ;;
    esac
done
