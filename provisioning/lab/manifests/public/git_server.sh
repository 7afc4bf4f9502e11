# The user has no password, and no shell but Git's.
getent passwd git >/dev/null || useradd --system --password='*' --home-dir=/srv/git --shell=/usr/bin/git-shell git
if [ ! -e {{ path }} ]; then
  rm -rf {{ path }}.new
  # Its branches stay files, so that the lab reads them without Git.
  git init --quiet --bare --initial-branch={{ branch }} {{ path }}.new
  git --git-dir={{ path }}.new config gc.auto 0
  chown -R git:git /srv/git
  mv {{ path }}.new {{ path }}
fi
# As at GitHub, a push does not wait for its webhook, and succeeds without it.
mkdir -p {{ path }}/hooks
cat >{{ path }}/hooks/post-receive <<'HOOK'
#!/bin/sh
[ -e /etc/git/webhook ] || exit 0
curl --config /etc/git/webhook --max-time 10 --data '{}' </dev/null >/dev/null 2>&1 &
HOOK
chmod 755 {{ path }}/hooks/post-receive
mkdir -p -m 755 /run/sshd
exec /usr/sbin/sshd -D -e -f /etc/git/sshd_config
