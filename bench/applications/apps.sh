#!/usr/bin/env bash
# Eight real applications and Keycloak, for the journeys in this folder. Needs root and Debian 12. See ../README.md.
#   apps.sh install                        installs the applications into $WORK
#   apps.sh sandbox                        opens a shell in the suite's folder, with only loopback; run the rest there
#   apps.sh start|stop|break|repair NAME   `break` makes the journey's write fail, while the login still works
#   apps.sh list NAME                      prints what the application has stored, from its own files
set -eu
: "${WORK:?Set WORK to an empty folder}"
HERE=$(dirname "$(realpath "$0")") DATA=$WORK/data
export PASSWORD=${TESTER_PASSWORD:-test-only-Pass-41} CLIENT_SECRET=5d0e7a9c41b3f6285d0e7a9c41b3f628
export ISSUER=https://auth.example.test/realms/platform CERT=$DATA/cert.pem KEY=$DATA/key.pem

install_all() {
  cd "$WORK"
  apt-get install -y --no-install-recommends php-cli php-sqlite3 php-xml php-mbstring php-intl sqlite3
  # These two wikis depend on Apache, so they are only unpacked.
  apt-get download 'dokuwiki=0.0.20220731*' 'mediawiki=1:1.39*' 'mediawiki-classes=1:1.39*' php-geshi libjs-jquery \
    libjs-jquery-cookie libjs-jquery-ui libphp-simplepie php-phpseclib php-random-compat
  for package in ./*.deb; do dpkg -x "$package" debian; done
  micromamba create -y -p "$WORK/conda" -c conda-forge syncthing=2.0.15 oauth2-proxy=7.15.1 code-server=4.114.0
  npm install --ignore-scripts --prefix node-red node-red@4.1.0
  python3 -m venv trac && trac/bin/pip install trac==1.6 setuptools==80.9.0 gunicorn
  python3 -m venv wagtail && wagtail/bin/pip install wagtail==8.0.1
  python3 -m venv pgadmin && pgadmin/bin/pip install pgadmin4==9.18 gunicorn
  # Only the corpus of logins uses the rest.
  apt-get download 'phpliteadmin=1.9.8*' && dpkg -x phpliteadmin_*.deb debian
  npm install --ignore-scripts --prefix tiddlywiki tiddlywiki@5.4.1
  npm install --ignore-scripts --prefix verdaccio verdaccio@6.8.0
  mkdir -p shaarli && (
    cd shaarli
    apt-get install -s --no-install-recommends shaarli | awk '/^Inst/ && !/apache|libapr/ {print $2}' | xargs apt-get download
    for package in ./*.deb; do dpkg -x "$package" .; done
  )
  while read -r name packages; do
    # shellcheck disable=SC2086 # several packages
    python3 -m venv "$name" && "$name/bin/pip" install $packages
  done <<END
otterwiki otterwiki==2.26.1 gunicorn
jupyterlab jupyterlab==4.6.6
motioneye motioneye==0.44.0
deluge deluge==2.2.0 libtorrent setuptools==80.9.0
copyparty copyparty==1.20.26
datasette datasette==0.65.7 datasette-auth-passwords==1.1.1
sqliteweb sqlite-web==0.8.2
roundup roundup==2.6.0
calibreweb calibreweb==0.6.27
pyload pyload-ng==0.5.0b3.dev101
END
}

prepare_sandbox() {
  ip link set lo up
  for folder in etc usr/share var/lib; do
    mkdir -p "$DATA/upper/$folder" "$DATA/overlay/$folder"
    mount -t overlay overlay "/$folder" \
      -o "lowerdir=$WORK/debian/$folder:/$folder,upperdir=$DATA/upper/$folder,workdir=$DATA/overlay/$folder"
  done
  printf '127.0.0.%s\n' "1 localhost $(hostname)" '2 auth.example.test' '3 trac.example.test' '4 pgadmin.example.test' >/etc/hosts
  export TESTER_PASSWORD=$PASSWORD
  mkdir -p "$DATA/suite" && cd "$DATA/suite" && cp -r "$HERE/features" "$HERE/inventory.toml" .
  echo 'pytest_plugins = ["clusterspec.plugin"]' >conftest.py
  [ ! -e "$CERT" ] || return 0
  local request=(openssl req -x509 -newkey rsa:2048 -nodes -days 30)
  "${request[@]}" -subj /CN=ca -keyout "$DATA/ca.key" -out "$DATA/ca.pem" -addext keyUsage=keyCertSign 2>/dev/null
  "${request[@]}" -subj /CN=apps -keyout "$KEY" -out "$CERT" -CA "$DATA/ca.pem" -CAkey "$DATA/ca.key" \
    -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.test' 2>/dev/null
}

make_read_only() { mount --bind -o ro "$1" "$1"; }
# The login writes to the same database, so only one table fails.
fail_inserts() { sqlite3 "$1" "CREATE TRIGGER fault BEFORE INSERT ON $2 BEGIN SELECT RAISE(ABORT, 'database or disk is full'); END"; }
allow_inserts() { sqlite3 "$1" 'DROP TRIGGER fault'; }
query() { sqlite3 -readonly -cmd '.timeout 2000' "$@"; }

# KEYCLOAK is the folder of Keycloak 26.4.7, such as the one in the lab's cache.
start_keycloak() {
  [ -e bin ] || cp -r "${KEYCLOAK:?}/." .
  mkdir -p data/import
  cat >data/import/platform-realm.json <<END
{"realm": "platform", "enabled": true,
 "users": [{"username": "alice", "enabled": true, "email": "alice@example.com", "emailVerified": true, "firstName": "Alice",
            "lastName": "Tester", "credentials": [{"type": "password", "value": "$PASSWORD"}]}],
 "clients": [{"clientId": "apps", "secret": "$CLIENT_SECRET",
              "redirectUris": ["https://trac.example.test/*", "https://pgadmin.example.test/*"]}]}
END
  JAVA_OPTS='-Xmx768m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true' \
    exec bin/kc.sh start --optimized --import-realm --cache=local --hostname=https://auth.example.test \
    --http-host=127.0.0.2 --https-port=443 --https-certificate-file="$CERT" --https-certificate-key-file="$KEY"
}

start_dokuwiki() {
  echo "alice:$(php -r 'echo password_hash(getenv("PASSWORD"), PASSWORD_BCRYPT);'):Alice:alice@example.com:user" \
    >/var/lib/dokuwiki/acl/users.auth.php
  printf '*\t@ALL\t0\n*\t@user\t16\n' >/var/lib/dokuwiki/acl/acl.auth.php
  echo "<?php \$conf['useacl'] = 1; \$conf['updatecheck'] = 0;" >/etc/dokuwiki/local.php
  exec php -d opcache.enable_cli=1 -d "session.save_path=$PWD" -S 127.0.0.1:8001 -t /usr/share/dokuwiki
}
# DokuWiki refuses to start with a read-only folder, so this is a full disk.
break_dokuwiki() { mount -t tmpfs -o nr_inodes=1 full /var/lib/dokuwiki/data/pages; }
repair_dokuwiki() { umount /var/lib/dokuwiki/data/pages; }
list_dokuwiki() { grep -r . /var/lib/dokuwiki/data/pages --exclude-dir=wiki --exclude-dir=playground; }

start_mediawiki() {
  export MW_CONFIG_FILE=$PWD/LocalSettings.php
  [ -e LocalSettings.php ] || php /usr/share/mediawiki/maintenance/install.php --dbtype sqlite --dbpath "$PWD" --dbname wiki \
    --confpath "$PWD" --server http://127.0.0.1:8002 --scriptpath '' --skins Vector --pass "$PASSWORD" Wiki alice
  exec php -d opcache.enable_cli=1 -S 127.0.0.1:8002 -t /usr/share/mediawiki
}
break_mediawiki() { fail_inserts wiki.sqlite page; }
repair_mediawiki() { allow_inserts wiki.sqlite; }
list_mediawiki() { query wiki.sqlite 'SELECT page_title FROM page'; }

start_wagtail() {
  PATH=$WORK/wagtail/bin:$PATH
  if [ ! -e manage.py ]; then
    wagtail start cms .
    echo 'DEBUG = False; WAGTAIL_ENABLE_UPDATE_CHECK = False; WAGTAIL_GRAVATAR_PROVIDER_URL = None' >cms/settings/local.py
    python manage.py migrate
    DJANGO_SUPERUSER_PASSWORD=$PASSWORD python manage.py createsuperuser --noinput --username alice --email alice@example.com
  fi
  exec python manage.py runserver --noreload --insecure 127.0.0.1:8003
}
break_wagtail() { fail_inserts db.sqlite3 wagtailcore_page; }
repair_wagtail() { allow_inserts db.sqlite3; }
list_wagtail() { query db.sqlite3 'SELECT title, live FROM wagtailcore_page'; }

start_syncthing() {
  PATH=$WORK/conda/bin:$PATH
  if [ ! -e config ]; then
    echo "$PASSWORD" | syncthing generate --config config --data state --gui-user alice --gui-password - --no-port-probing
    sed -i -E 's/(<(globalAnnounce|localAnnounce|relays|nat|crashReporting)Enabled>)true/\1false/; s/<urAccepted>0/<urAccepted>-1/' config/config.xml
  fi
  exec syncthing serve --config "$PWD/config" --data "$PWD/state" --no-browser --no-upgrade --no-restart --gui-address 127.0.0.1:8004
}
break_syncthing() { make_read_only config; }
repair_syncthing() { umount config; }
list_syncthing() { grep -o '<folder id="[^"]\+" label="[^"]*"' config/config.xml; }

start_nodered() {
  export NODE_PATH=$WORK/node-red/node_modules
  mkdir -p flows
  cat >settings.js <<END
module.exports = {uiHost: "127.0.0.1", uiPort: 8005, flowFile: "$PWD/flows/flows.json", telemetry: {enabled: false},
  editorTheme: {tours: false, palette: {catalogues: []}},
  adminAuth: {type: "credentials", users: [{username: "alice", permissions: "*", password: require("bcryptjs").hashSync(process.env.PASSWORD, 8)}]}};
END
  exec node "$NODE_PATH/node-red/red.js" --userDir "$PWD" --settings "$PWD/settings.js"
}
break_nodered() { make_read_only flows; }
repair_nodered() { umount flows; }
list_nodered() { grep -o '"label": *"[^"]*"' flows/flows.json; }

start_codeserver() {
  mkdir -p project user/User
  echo '{"workbench.startupEditor": "none", "chat.disableAIFeatures": true}' >user/User/settings.json
  PATH=$WORK/conda/bin:$PATH exec code-server --bind-addr 127.0.0.1:8006 --auth password --user-data-dir user \
    --disable-telemetry --disable-update-check --disable-workspace-trust "$PWD/project"
}
break_codeserver() { make_read_only project; }
repair_codeserver() { umount --lazy project; }
list_codeserver() { ls project; }

start_trac() {
  PATH=$WORK/trac/bin:$PATH
  if [ ! -e env ]; then
    trac-admin env initenv Tracker sqlite:db/trac.db
    printf '%s\n' 'permission add alice TRAC_ADMIN' 'config set components tracopt.ticket.deleter.* enabled' \
      'config set trac base_url https://trac.example.test' 'config set trac use_base_url_for_redirect true' | trac-admin env
  fi
  cat >proxied.py <<END
from trac.web.main import dispatch_request
def application(environ, respond):
    return dispatch_request(environ | {"REMOTE_USER": environ.get("HTTP_X_FORWARDED_PREFERRED_USERNAME")}, respond)
END
  TRAC_ENV=$PWD/env gunicorn --bind 127.0.0.1:8007 --threads 4 --timeout 300 proxied &
  exec "$WORK/conda/bin/oauth2-proxy" --provider oidc --oidc-issuer-url "$ISSUER" --provider-ca-file "$DATA/ca.pem" \
    --client-id apps --client-secret "$CLIENT_SECRET" --cookie-secret "$CLIENT_SECRET" --email-domain '*' \
    --https-address 127.0.0.3:443 --tls-cert-file "$CERT" --tls-key-file "$KEY" --http-address '' \
    --redirect-url https://trac.example.test/oauth2/callback --upstream http://127.0.0.1:8007
}
break_trac() { fail_inserts env/db/trac.db ticket; }
repair_trac() { allow_inserts env/db/trac.db; }
list_trac() { query env/db/trac.db 'SELECT summary, reporter FROM ticket'; }

start_pgadmin() {
  cat >config_local.py <<END
DATA_DIR, UPGRADE_CHECK_ENABLED, MASTER_PASSWORD_REQUIRED = "$PWD", False, False
LOG_FILE, SQLITE_PATH, SESSION_DB_PATH, STORAGE_DIR = (f"$PWD/{name}" for name in ("log", "pgadmin.db", "sessions", "storage"))
AZURE_CREDENTIAL_CACHE_DIR = KERBEROS_CCACHE_DIR = "$PWD/cache"
AUTHENTICATION_SOURCES = ["oauth2", "internal"]
OAUTH2_CONFIG = [{"OAUTH2_NAME": "keycloak", "OAUTH2_DISPLAY_NAME": "Keycloak", "OAUTH2_CLIENT_ID": "apps",
    "OAUTH2_CLIENT_SECRET": "$CLIENT_SECRET", "OAUTH2_SCOPE": "openid email profile",
    "OAUTH2_SERVER_METADATA_URL": "$ISSUER/.well-known/openid-configuration"}]
END
  PGADMIN_SETUP_EMAIL=admin@example.com PGADMIN_SETUP_PASSWORD=$CLIENT_SECRET REQUESTS_CA_BUNDLE=$DATA/ca.pem PYTHONPATH=$PWD \
    exec "$WORK/pgadmin/bin/gunicorn" --bind 127.0.0.4:443 --certfile "$CERT" --keyfile "$KEY" --threads 8 --timeout 900 \
    --chdir "$WORK"/pgadmin/lib/python3*/site-packages/pgadmin4 --access-logfile - pgAdmin4:app
}
break_pgadmin() { fail_inserts pgadmin.db servergroup; }
repair_pgadmin() { allow_inserts pgadmin.db; }
list_pgadmin() { query pgadmin.db 'SELECT name FROM servergroup'; }

case $1 in
install) install_all ;;
sandbox) shift && exec unshare --net --mount --pid --fork --kill-child --mount-proc "$HERE/apps.sh" _enter "${@:-bash}" ;;
_enter) shift && prepare_sandbox && exec "$@" ;;
start)
  [ -z "$(ip route)" ] || { echo 'Start applications only in the sandbox.' >&2 && exit 2; }
  mkdir -p "$DATA/$2" && cd "$DATA/$2"
  set -m
  (export HOME=$PWD && "start_$2") </dev/null >"$DATA/$2.log" 2>&1 &
  echo $! >"$DATA/$2.pid"
  ;;
stop) kill -- "-$(cat "$DATA/$2.pid")" && rm "$DATA/$2.pid" ;;
*) cd "$DATA/$2" && "$1_$2" ;;
esac
