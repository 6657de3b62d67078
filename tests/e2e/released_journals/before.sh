# shellcheck shell=sh
# The node before the run whose journal is in the archives beside this file. Each archive also has the files that the run has left.
useradd -u 4200 -s /bin/sh old
useradd -u 4201 -G adm gone
mkdir -m 755 /srv/shared
echo 'cp /etc/old /run/old-has-read; exec sleep infinity # 1' >/etc/old
for name in old idle; do
    printf '[Service]\nExecStart=/bin/sh /etc/old\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/$name.service
done
systemctl enable -q --now old
