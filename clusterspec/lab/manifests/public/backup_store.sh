# The user has no password and no shell. It owns the folders of the clusters; sshd wants root to own the one above.
getent passwd {{ user }} >/dev/null || useradd --system --password='*' --home-dir=/ --shell=/bin/false {{ user }}
chown -R {{ user }} {{ disk }}/*
chmod 755 {{ disk }}
mkdir -p -m 755 /run/sshd
exec /usr/sbin/sshd -D -e -f /etc/backups/sshd_config
