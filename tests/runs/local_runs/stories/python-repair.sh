# shellcheck shell=sh disable=SC2154
python3 -m venv --without-pip app
mkdir app/data && touch app/data/db app/bin/own app/lib/own
ln -sfn /usr/bin/python3.1 app/bin/python3
apply 0 'python_environment("@/app", packages = ["pip"])'
ls app/data/db app/bin/own app/lib/own
app/bin/python3 -c 'import pip'
