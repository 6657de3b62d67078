# shellcheck shell=sh disable=SC2154
inside() {
    echo "archive('@/app', $1), file('@/app/up/config', content = 'mine'), line('@/app/settings', line = 'a {path}'),
        setting('@/app/settings', key = 'b', value = '1'), line('@/app/settings', line = 'two', ensure = 'absent'),
        line('@/app/fresh', line = 'c', create = True), file('@/app/version', mode = '0600'), link('@/app/up/l', target = '..'),
        file('@/app/never', ensure = 'absent'), directory('@/app/up', mode = '0700', recursive = True, owner = '1'),
        command('react', run = 'echo ran >>@/reactions', triggered_by = ['file @/app/never'])" |
        sed "s|'mine')|'mine', owner = '1', mode = '0600')|"
}

first=$(pack one) second=$(pack two)
apply 0 "$(inside "$first")"
[ "$(cat app/settings app/version app/up/config app/fresh | xargs)" = 'one a {path} b = 1 one minec' ]
apply 0 "$(inside "$first")"
says 'nothing to do'
echo upload >app/up/photo
apply 0 "$(inside "$second")"
[ "$(cat app/settings app/version app/up/config | xargs)" = 'a {path} b = 1 two mine' ]
[ "$(stat -c %a app/version) $(stat -c %u app/up) $(readlink app/up/l)" = '600 1 ..' ]
[ "$(cat app/up/photo)" = upload ]
# The removal found nothing.
[ ! -e reactions ]
apply 0 "$(inside "$second")"
says 'nothing to do'

commit v1
apply 0 "checkout('@/code', repo = '@/repo'), file('@/code/version', content = 'x', keep = True), line('@/code/notes', line = 'n', create = True)"
[ "$(cat code/version code/notes | xargs)" = 'v1 n' ]
echo v2 >repo/notes2 && commit v2
apply 0 "checkout('@/code', repo = '@/repo', revision = 'v1'), file('@/code/version', mode = '0600')"
apply 0 "checkout('@/code', repo = '@/repo', revision = 'v2'), file('@/code/version', mode = '0600')"
[ "$(stat -c %a code/version) $(cat code/version)" = '600 v2' ]

for release in one two; do
    apply 0 "archive('@/$release', $(pack $release)), link('@/current', target = '$release'), file('@/current/up/local', content = 'x')"
    [ -f $release/up/local ]
done

# A folder stays with a folder in it that has a file.
apply 0 "directory('@/a'), directory('@/a/logs')"
touch a/logs/1
apply 0 '' --prune
[ -e a/logs/1 ]
