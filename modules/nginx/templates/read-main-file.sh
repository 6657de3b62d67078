# shellcheck shell=sh disable=SC2154
# Prints the servers and limits that end if suil replaces the file `main`. `kept` has the words of the new file and the names and
# ports of the sites, and `includes` the patterns of the files that it reads.
report() {
    case " $kept " in *" $2 "* | *" ${2##*:} "*) ;; *) echo "$main:$line: the $1 $2 would end" ;; esac
}
list_directives "$main" | while read -r line depth directive word rest; do
    case $depth:$directive in
        0:stream | 0:mail) report block "$directive" ;;
        1:client_max_body_size) case $word in 1[mM]) ;; *) report limit "$directive" ;; esac ;;
        1:allow | 1:deny | 1:satisfy | 1:auth_* | 1:limit_req* | 1:limit_conn* | 1:set_real_ip_from | 1:real_ip_* | 1:ssl_verify_* | 1:ssl_client_*)
            report limit "$directive"
            ;;
        *:listen) report port "$word" ;;
        *:server_name) (set -f && for name in $word $rest; do report server_name "$name"; done) ;;
        *:include)
            case $word in /*) ;; *) word=${main%/*}/$word ;; esac
            for file in $word; do
                grep -qsE '^[^#]*(listen|server_name|allow|deny|auth_basic|auth_request)[[:blank:]]' "$file" || continue
                for other in $includes; do [ "$other" != "$file" ] || continue 2; done
                echo "$main:$line: nginx would no longer read $file"
            done
            ;;
    esac
done
