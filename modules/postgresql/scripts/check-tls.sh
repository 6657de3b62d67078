# shellcheck shell=sh disable=SC2154
# Prints why the server would not start with its files for TLS. `files` has one on each line.
cd "$data" || exit
why='the server would not start again'
printf '%s\n' "$files" | while IFS= read -r path; do
    runuser -u postgres -- test -r "$path" || printf '%s\n' "postgres cannot read $path, so $why"
done
show() { "$programs/postgres" -C "$1" -D "$folder" 2>/dev/null; }
key=$(show ssl_key_file) certificate=$(show ssl_cert_file)
if [ "$(show ssl)" = on ] && [ -e "$key" ] && [ -e "$certificate" ]; then
    case $(stat -Lc '%U %a' -- "$key") in
    'postgres '[4-7]00 | 'root '[4-7][04]0) ;;
    *) printf '%s\n' "$key must belong to postgres with the mode 0600, or to root with 0640, or $why" ;;
    esac
    if command -v openssl >/dev/null && [ -z "$(show ssl_passphrase_command)" ]; then
        public=$(openssl x509 -noout -pubkey -in "$certificate" 2>&1)
        [ "$(openssl pkey -pubout -passin pass: -in "$key" 2>&1)" = "$public" ] ||
            printf '%s\n' "$key is not the key of $certificate, or has a passphrase, so $why"
    fi
fi
