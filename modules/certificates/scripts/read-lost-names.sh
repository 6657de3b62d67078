# shellcheck shell=sh disable=SC2154
# Each line of `wanted` has a certificate and its names. Prints the other names that it has today.
set -f
printf '%s\n' "$wanted" | while read -r certificate names; do
    path=/etc/letsencrypt/live/$certificate/cert.pem
    [ -f "$path" ] || continue
    for name in $(openssl x509 -in "$path" -noout -ext subjectAltName | tr ', ' '[\n*]' | sed -n 's/^DNS://p'); do
        case " $names " in *" $name "* | *" *.${name#*.} "*) ;;
        *) printf '%s\n' "$name, in the certificate \`$certificate\`" ;;
        esac
    done
done
