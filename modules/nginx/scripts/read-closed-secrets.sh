# shellcheck shell=sh disable=SC2154
# Prints the scripts and `.env` files that suil has made in `root`, and that the pool of `socket` cannot read.
pool=$(grep -lsE "^listen *= *$socket *\$" /etc/php/*/fpm/pool.d/*.conf /etc/php-fpm.d/*.conf | head -n 1)
user=$([ -z "$pool" ] || sed -n 's/^user *= *//p' "$pool" | head -n 1)

! id -- "$user" >/dev/null 2>&1 ||
    awk -F '\t' -v root="${root%/}/" '$1 == "file" && $3 == "made" && index($2, root) == 1 && $2 ~ /\.(php|env)$/ {
        print $2
    }' /var/lib/suil/managed 2>/dev/null | while IFS= read -r file; do
        [ ! -f "$file" ] || runuser -u "$user" -- test -r "$file" || printf '%s\n' "the user $user cannot read $file"
    done
