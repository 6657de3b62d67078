# shellcheck shell=sh disable=SC2154
commit v1
apply 0 'checkout("@/co", repo = "@/repo")'
git -C co config remote.origin.url https://CANARY@example.com/r.git
apply 0 'checkout("@/co", repo = "@/repo")'
if grep -r CANARY "$top"; then exit 1; fi
