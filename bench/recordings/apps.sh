#!/usr/bin/env bash
# The applications for `python -m bench.recordings`. Needs root and Debian 12. See ../README.md.
#   apps.sh install               installs the applications into $WORK
#   apps.sh start|seed|list NAME  in the data folder: serves on port 9000, adds the owner's item, or prints the stored items
#   apps.sh break|repair NAME     makes the application's own storage refuse new items, or accept them again
set -eu
: "${WORK:?Set WORK to an empty folder}"
PATH=$WORK/py/bin:$WORK/copyparty/bin:$WORK/jupyterlab/bin:$WORK/ihatemoney/bin:$WORK/debian/usr/bin:$PATH
export HOME=$PWD

install_all() {
  cd "$WORK"
  apt-get install -y --no-install-recommends php-cli php-sqlite3 php-mbstring sqlite3 \
    mariadb-server php-mysql wordpress wordpress-theme-twentytwentythree redmine-sqlite redmine ruby-webrick
  apt-get download 'adminer=4.8.1-1'
  apt-get install -y --no-install-recommends --download-only -o "Dir::Cache::archives=$WORK" 'qbittorrent-nox=4.5.2*'
  for package in ./*.deb; do dpkg -x "$package" debian; done
  python3 -m venv py && py/bin/pip install sqlite-web==0.8.2 'django==5.2.*'
  python3 -m venv zope && zope/bin/pip install Zope Paste
  GOBIN=$WORK go install github.com/pocketbase/pocketbase/examples/base@v0.40.4
  GOBIN=$WORK go install github.com/go-shiori/shiori@v1.8.0
  npm install --ignore-scripts --prefix tiddlywiki tiddlywiki@5.4.1
  for package in copyparty==1.20.26 jupyterlab==4.6.6 ihatemoney==7.2.1 mlflow==3.19.0; do
    python3 -m venv "${package%==*}" && "${package%==*}/bin/pip" install "$package"
  done
}

query() { sqlite3 -cmd '.timeout 5000' "$@"; }
create_notes() { query notes.db 'CREATE TABLE notes (id INTEGER PRIMARY KEY, title TEXT)'; }
seed_notes() { query notes.db "INSERT INTO notes (title) VALUES ('Tax records')"; }
list_notes() { query notes.db 'SELECT title FROM notes'; }
seed_files() { echo 'Tax records' >files/taxes.txt; }
list_files() { find files -mindepth 1 -name '.*' -prune -o -printf '%P %y %s\n'; }

start_sqliteweb() { create_notes && exec sqlite_web --no-browser --port 9000 notes.db; }
seed_sqliteweb() { seed_notes; }
list_sqliteweb() { list_notes; }

# Adminer refuses a database without a password, so this front page signs in by itself.
start_adminer() {
  create_notes
  cat >index.php <<END
<?php
function adminer_object() { return new class extends Adminer { function login(\$name, \$password) { return true; } }; }
if (!\$_GET) \$_POST["auth"] = ["driver" => "sqlite", "server" => "", "username" => "", "password" => "", "db" => "$PWD/notes.db"];
include "$WORK/debian/usr/share/adminer/adminer.php";
END
  exec php -d "session.save_path=$PWD" -d display_errors=0 -S 127.0.0.1:9000 index.php
}
seed_adminer() { seed_notes; }
list_adminer() { list_notes; }

start_ihatemoney() {
  printf '%s\n' "SQLALCHEMY_DATABASE_URI = 'sqlite:///$PWD/money.db'" "SECRET_KEY = 'test-only'" 'SESSION_COOKIE_SECURE = False' \
    'RATELIMIT_ENABLED = False' >settings.cfg
  IHATEMONEY_SETTINGS_FILE_PATH=$PWD/settings.cfg exec "$WORK/ihatemoney/bin/python" -c "
from ihatemoney.run import create_app
app = create_app()
client = app.test_client()
client.post('/api/projects', data=dict(name='House', id='alice', password='$TESTER_PASSWORD', contact_email='a@example.com'))
client.post('/api/projects/alice/members', data=dict(name='Alice'), auth=('alice', '$TESTER_PASSWORD'))
app.run(port=9000)"
}
seed_ihatemoney() {
  curl -fsS -u "alice:$TESTER_PASSWORD" -d 'date=2020-01-01&what=Tax records&payer=1&payed_for=1&amount=9&bill_type=Expense' \
    http://127.0.0.1:9000/api/projects/alice/bills
}
list_ihatemoney() { query money.db 'SELECT what, amount FROM bill'; }

start_copyparty() { mkdir files && exec copyparty -i 127.0.0.1 -p 9000 -v "$PWD/files::A" --no-thumb --no-crt --hist "$PWD/hist"; }
seed_copyparty() { seed_files; }
list_copyparty() { list_files; }

start_jupyterlab() {
  mkdir files && exec jupyter-lab --allow-root --no-browser --port 9000 --IdentityProvider.token= --ServerApp.root_dir="$PWD/files"
}
seed_jupyterlab() { seed_files; }
list_jupyterlab() { list_files; }

start_qbittorrent() {
  mkdir -p qBittorrent/config
  printf '%s\n' '[LegalNotice]' Accepted=true '[Preferences]' 'WebUI\LocalHostAuth=false' 'WebUI\HostHeaderValidation=false' \
    >qBittorrent/config/qBittorrent.conf
  LD_LIBRARY_PATH=$WORK/debian/usr/lib/x86_64-linux-gnu exec qbittorrent-nox --profile="$PWD" --webui-port=9000
}
seed_qbittorrent() { curl -fsS -d 'category=Tax records' http://127.0.0.1:9000/api/v2/torrents/createCategory; }
list_qbittorrent() { grep -s '{$' qBittorrent/config/categories.json | grep '"' || true; }

start_tiddlywiki() {
  "$WORK/tiddlywiki/node_modules/.bin/tiddlywiki" wiki --init server
  exec "$WORK/tiddlywiki/node_modules/.bin/tiddlywiki" wiki --listen port=9000
}
seed_tiddlywiki() {
  curl -fsS -X PUT -H 'X-Requested-With: TiddlyWiki' -d '{"title": "Taxes", "text": "Tax records"}' http://127.0.0.1:9000/recipes/default/tiddlers/Taxes
}
list_tiddlywiki() { find wiki -name '*.tid' ! -name '$*' -printf '%f %s\n'; }

start_django() {
  "$WORK/py/bin/python" -m django startproject office .
  "$WORK/py/bin/python" manage.py migrate
  DJANGO_SUPERUSER_PASSWORD=$TESTER_PASSWORD "$WORK/py/bin/python" manage.py createsuperuser --noinput --username alice --email a@example.com
  exec "$WORK/py/bin/python" manage.py runserver --noreload 127.0.0.1:9000
}
seed_django() { query db.sqlite3 "INSERT INTO auth_group (name) VALUES ('Tax records')"; }
list_django() { query db.sqlite3 'SELECT name FROM auth_group'; }

refuse_inserts() { query "$1" "CREATE TRIGGER full BEFORE INSERT ON $2 BEGIN SELECT RAISE(ABORT, 'The table is full'); END"; }
accept_inserts() { query "$1" 'DROP TRIGGER full'; }

start_pocketbase() {
  mkdir pb_migrations
  echo 'migrate(app => app.save(new Collection({name: "notes", type: "base",
    fields: [{name: "title", type: "text"}, {name: "body", type: "editor"}]})))' >pb_migrations/1_notes.js
  "$WORK/base" --dir pb_data --migrationsDir pb_migrations superuser create alice@example.com "$TESTER_PASSWORD"
  exec "$WORK/base" --dir pb_data --migrationsDir pb_migrations serve --http 127.0.0.1:9000
}
seed_pocketbase() { query pb_data/data.db "INSERT INTO notes (title) VALUES ('Tax records')"; }
list_pocketbase() { query pb_data/data.db 'SELECT title FROM notes'; }
break_pocketbase() { refuse_inserts pb_data/data.db notes; }
repair_pocketbase() { accept_inserts pb_data/data.db; }

start_zope() {
  "$WORK/zope/bin/mkwsgiinstance" -d . -u "alice:$TESTER_PASSWORD"
  sed -i 's/^port = .*/port = 9000/' etc/zope.ini
  exec "$WORK/zope/bin/runwsgi" etc/zope.ini
}
seed_zope() { curl -fsS -u "alice:$TESTER_PASSWORD" -d 'id=taxes&title=Tax records' http://127.0.0.1:9000/manage_addFolder; }
list_zope() {
  "$WORK/zope/bin/python" -c "
import ZODB, ZODB.FileStorage
root = ZODB.DB(ZODB.FileStorage.FileStorage('var/Data.fs', read_only=True)).open().root()['Application']
print(*(entry['id'] for entry in root._objects), sep='\\n')"
}
# The server may not let any of its files grow.
find_zope() { ss -Hltnp 'sport = 9000' | grep -oP 'pid=\K\d+'; }
break_zope() { prlimit --pid "$(find_zope)" "--fsize=$(stat -c %s var/Data.fs):unlimited"; }
repair_zope() { prlimit --pid "$(find_zope)" --fsize=unlimited; }

start_mlflow() {
  MLFLOW_SERVER_ENABLE_JOB_EXECUTION=false MLFLOW_DISABLE_TELEMETRY=true PATH=$WORK/mlflow/bin:$PATH \
    exec mlflow server --port 9000 --workers 1 --backend-store-uri sqlite:///mlflow.db
}
seed_mlflow() { curl -fsS --json '{"name": "Tax records"}' http://127.0.0.1:9000/api/2.0/mlflow/experiments/create; }
list_mlflow() { query mlflow.db "SELECT name FROM experiments WHERE lifecycle_stage = 'active'"; }
break_mlflow() { refuse_inserts mlflow.db experiments; }
repair_mlflow() { accept_inserts mlflow.db; }

start_shiori() {
  export SHIORI_DIR=$PWD
  "$WORK/shiori" add --offline --title 'Tax records' http://127.0.0.1:9/taxes
  query shiori.db "INSERT INTO account (username, password, owner, config)
    VALUES ('alice', '$(php -r 'echo password_hash(getenv("TESTER_PASSWORD"), PASSWORD_BCRYPT);')', 1, '{}')"
  exec "$WORK/shiori" server --address 127.0.0.1 --port 9000
}
seed_shiori() { :; }
list_shiori() { query shiori.db 'SELECT title FROM bookmark'; }
break_shiori() { refuse_inserts shiori.db bookmark; }
repair_shiori() { accept_inserts shiori.db; }

start_redmine() {
  cp /var/lib/dbconfig-common/sqlite3/redmine/instances/default/redmine_default redmine.db
  cat >config.ru <<END
require "webrick"
require "/usr/share/redmine/config/environment"
Attachment.storage_path = "$PWD/files"
User.current = User.find_by_login("admin")
User.current.update!(login: "alice", password: ENV["TESTER_PASSWORD"], must_change_passwd: false)
Setting.login_required = "1"
project = Project.create!(name: "House", identifier: "house")
Issue.create!(project: project, tracker: Tracker.first, author: User.current, subject: "Tax records")
run Rails.application
END
  DATABASE_URL=sqlite3:$PWD/redmine.db RAILS_ENV=production REDMINE_INSTANCE=default RAILS_SERVE_STATIC_FILES=1 \
    exec env --chdir=/usr/share/redmine rackup -s webrick -E production -o 127.0.0.1 -p 9000 "$PWD/config.ru"
}
seed_redmine() { :; }
list_redmine() { query redmine.db 'SELECT subject FROM issues'; }
break_redmine() { refuse_inserts redmine.db issues; }
repair_redmine() { accept_inserts redmine.db; }

query_wordpress() { mariadb --no-defaults --socket="$PWD/db.sock" --skip-column-names "$@"; }
start_wordpress() {
  mariadb-install-db --no-defaults --datadir="$PWD/db"
  mariadbd --no-defaults --user=root --datadir="$PWD/db" --socket="$PWD/db.sock" --skip-networking &
  until query_wordpress -e 'CREATE DATABASE blog'; do sleep 1; done
  cp -rL /usr/share/wordpress site
  cat >site/wp-config.php <<END
<?php
const DB_NAME = "blog", DB_USER = "root", DB_PASSWORD = "", DB_HOST = "localhost:$PWD/db.sock";
const WP_HOME = "http://127.0.0.1:8000", WP_SITEURL = WP_HOME, DISABLE_WP_CRON = true, WP_HTTP_BLOCK_EXTERNAL = true;
\$table_prefix = "wp_";
require_once __DIR__ . "/wp-settings.php";
END
  # The last statement dismisses the editor's welcome dialog, which a person sees only once.
  php -r 'const WP_INSTALLING = true; require "site/wp-load.php"; require "site/wp-admin/includes/upgrade.php";
    wp_install("Blog", "alice", "a@example.com", false, "", getenv("TESTER_PASSWORD")); update_option("permalink_structure", "");
    update_user_meta(1, "wp_persisted_preferences", ["core/edit-post" => ["welcomeGuide" => false]]);'
  PHP_CLI_SERVER_WORKERS=3 exec php -d display_errors=0 -S 127.0.0.1:9000 -t site
}
seed_wordpress() { :; }
list_wordpress() { query_wordpress blog -e "SELECT post_title FROM wp_posts WHERE post_status IN ('publish', 'draft')"; }
# The editor inserts an empty post when it opens, and saves by updating that.
break_wordpress() {
  query_wordpress blog -e "CREATE TRIGGER refuse BEFORE UPDATE ON wp_posts FOR EACH ROW
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'The table is full'"
}
repair_wordpress() { query_wordpress blog -e 'DROP TRIGGER refuse'; }

case $1 in
install) install_all ;;
start)
  [ -z "$(ip route)" ] || { echo 'Start applications only in a network namespace without a route.' >&2 && exit 2; }
  "start_$2"
  ;;
*) "$1_$2" ;;
esac
