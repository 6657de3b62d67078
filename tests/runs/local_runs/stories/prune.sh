# shellcheck shell=sh disable=SC2154
files() {
    echo "directory('@/$1'), directory('@/$1/in'), file('@/$1/in/state', content = 'a', keep = True), file('@/$1/log'),
        file('@/$1/jobs'), line('@/$1/jobs', line = '$2'), file('@/$1/whole', content = 'a')"
}

apply 0 "$(files early one)"
# As earlier versions wrote the list. A run without changes completes it.
sed -i /^content/d "$XDG_STATE_HOME/suil/managed"
for file in in/state log jobs; do echo mine >>early/$file; done
apply 0 "$(files early one)"
apply 0 "$(files same one), $(files used one), directory('@/point')"
for file in in/state log jobs whole; do echo mine >>used/$file; done
apply 0 "$(files same two), $(files used two)"
echo mine >>used/whole
mount -t tmpfs tmpfs point
apply 0 '' --prune
[ "$(find . -type f | sort | xargs)" = './early/in/state ./early/jobs ./early/log ./used/in/state ./used/jobs ./used/log' ]
[ ! -e same ]
says 'stays: it may have content that suil did not write'
says 'stays: a mount point'
