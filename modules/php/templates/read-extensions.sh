# shellcheck shell=sh disable=SC2154
# Prints each of `names` that FPM does not load. `program` is slow, so it is asked only if the symlink of Debian is missing.
for name in $names; do
    set -- "$folder/fpm/conf.d/"*"-$name.ini"
    if [ -e "$1" ] || [ ! -e "$folder/mods-available/$name.ini" ]; then continue; fi
    "$program" -m 2>/dev/null | grep -qiw -- "$name" || echo "FPM does not load \`$name\`: it has no file in $folder/fpm/conf.d"
done
