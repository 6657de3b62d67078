# shellcheck shell=sh disable=SC2154
# Prints the value in force of each setting in `values`. A server that does not answer to CONFIG counts as right, since
# it has read the file of suil last.
answers=$({
    printf '%s\n' PING "AUTH $password" 'ECHO .'
    printf '%s\n' "$values" | while read -r name _; do [ "$name" = password ] || printf '%s\n' "CONFIG GET $name"; done
} | "$client" -h "$host" -p "$port" 2>&1)
case $answers in *'Could not connect'* | '') printf '%s\n' "$answers" >&2 && exit 1 ;; esac
place=$(grep -HnE '^(user default |aclfile )' "$main" | tail -n 1 | cut -d : -f 1,2)
printf '%s\n' "$answers" .. "$values" | awk -F '\t' -v OFS='\t' -v place="CONFIG SET, ACL SETUSER${place:+ or $place}" '
    NR == 1 { is_open = $0 !~ /^NOAUTH/; next }
    $0 == ".." { is_asked = 1; next }
    !is_asked { is_accepted += $0 == "OK"; now[before] = $0; before = $0; next }
    $1 == "password" { print $1, is_open ? "none" : is_accepted ? $2 : "different", place; next }
    { print $1, ($1 in now) ? now[$1] : $2, "CONFIG SET or a limit of the server" }'
