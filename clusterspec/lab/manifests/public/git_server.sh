# The user has no password, and no shell but Git's.
getent passwd git >/dev/null || useradd --system --password='*' --home-dir=/srv/git --shell=/usr/bin/git-shell git
# The repository belongs to root, and every user may write to it.
git config --system safe.directory {{ path }}
git config --system core.hooksPath /etc/git/hooks
# As at GitHub, a push does not wait for its webhook, and succeeds without it.
mkdir -p /etc/git/hooks
cat >/etc/git/hooks/post-receive <<'HOOK'
#!/bin/sh
[ -e /etc/git/webhook ] || exit 0
curl --config /etc/git/webhook --max-time 10 --data '{}' </dev/null >/dev/null 2>&1 &
HOOK
chmod 755 /etc/git/hooks/post-receive
mkdir -p -m 755 /run/sshd
exec /usr/sbin/sshd -D -e -f /etc/git/sshd_config
