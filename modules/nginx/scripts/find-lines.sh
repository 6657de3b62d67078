# shellcheck shell=sh disable=SC2154
# Prints `message` if `state` is right: `old` if the file `site` has all `lines`, in any spacing, and else `new`.
text=$(tr -d ' \t\n' 2>/dev/null <"$site") || text=''
found=old
while IFS= read -r line; do
    case $text in *"$line"*) ;; *) found=new ;; esac
done <<END
$(printf '%s\n' "$lines" | tr -d ' \t')
END
[ "$found" != "$state" ] || printf '%s\n' "$message"
