# shellcheck shell=sh disable=SC2154
# Prints the users of whose keys sshd does not read all. `keys` has a line for each: the user, and the body of the key.
command -v sshd >/dev/null && grep -Rhis '^[[:blank:]]*AuthorizedKeysFile' /etc/ssh | grep -qvE '[ 	=](%h/)?\.ssh/authorized_keys([ 	]|$)' || exit 0
set -f
printf '%s\n' "$keys" | while read -r user key; do
    home=$(getent passwd "$user" | cut -d : -f 6)
    files=$(sshd -T -C "user=$user,host=,addr=" 2>/dev/null | sed -n 's/^authorizedkeysfile //p')
    [ -n "$home" ] || continue
    for file in $files; do
        file=$(printf '%s\n' "$file" | sed "s|%u|$user|g; s|%h|$home|g; s|%U|$(id -u "$user")|g; s|^[^/]|$home/&|")
        if [ "$file" = "$home/.ssh/authorized_keys" ] || grep -qsF -- "$key" "$file"; then continue 2; fi
    done
    [ -z "$files" ] || echo "sshd reads the keys of \`$user\` only from $files"
done | sort -u
