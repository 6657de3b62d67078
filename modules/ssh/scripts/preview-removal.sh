# shellcheck shell=sh
# Removes the same lines as remove_other_lines, in the isolated preview of a takeover.
list_other_lines | while read -r verdict number file; do
    [ "$verdict" != remove ] || sed -i "${number}s/^/#/" "$file" || exit
done
