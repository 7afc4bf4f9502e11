# The witnesses: what a user does, by curl, git and nslookup. They use none of clusterspec's code.
# They run on the lab's workstation, with its resolver, in an empty folder that is also HOME.
# DOMAIN: the zone; ROOTS: the public authorities; NAME_SERVER: the zone's primary; NAMESPACE: the repository's own;
# ACCOUNT: a private folder with the user's name and password. No secret is in a command line.
set -o pipefail

ask() { curl --silent --show-error --cacert "$ROOTS" --connect-timeout 4 --max-time 20 "$@"; }
browse() { ask --fail --location --max-redirs 10 --cookie cookies --cookie-jar cookies "$@"; }
fail() { echo "$*" >&2; return 1; }
# shows URL TEXT
shows() { browse --output page "$1" && { grep -qF -- "$2" page || fail "$1 lacks: $2"; }; }
secret() { "$KUBECTL" --namespace "$1" get secret "$2" --output "go-template={{index .data \"$3\" | base64decode}}"; }

# The platform

website() { shows "https://test.$DOMAIN/" "Talos Cluster Test"; }
vault() { shows "https://vault.$DOMAIN/v1/sys/seal-status" '"sealed":false'; }
registry() { shows "https://registry.$DOMAIN/v2/" "{}"; }
name_server() { timeout 8 busybox nslookup -type=soa "$DOMAIN." "$NAME_SERVER" | grep "serial" >/dev/null || fail "no SOA record"; }
members_only() {
  local status
  status=$(ask --output page --write-out '%{http_code}' "https://test.$DOMAIN/members/") || return
  [ "$status" = 401 ] || fail "a stranger gets $status from /members/"
}

# sign_in URL: follow it to the provider, fill in the form, and follow that to the end, which is then in `page`.
sign_in() {
  local form
  rm -f cookies
  browse --output page "$1" || return
  form=$(grep -o 'action="[^"]*login-actions/authenticate[^"]*"' page | sed -n '1{s/^action="//; s/"$//; s/&amp;/\&/g; p}')
  [ -n "$form" ] || fail "$1 leads to no form" || return
  browse --output page --data-urlencode "username@$ACCOUNT/name" --data-urlencode "password@$ACCOUNT/password" "$form"
}
gitea_sign_in() {
  sign_in "https://git.$DOMAIN/user/oauth2/identity" && shows "https://git.$DOMAIN/user/settings" "$(cat "$ACCOUNT/name")"
}
matrix_sign_in() {
  local api=https://matrix.$DOMAIN/_matrix/client/v3 token
  sign_in "$api/login/sso/redirect/oidc-identity?redirectUrl=https%3A%2F%2Fclient.example%2F" || return
  token=$(grep -o 'loginToken=[A-Za-z0-9_]*' page | sed -n '1s/.*=//p')
  [ -n "$token" ] || fail "the sign-in ends without a token" || return
  printf '{"type": "m.login.token", "token": "%s"}' "$token" | ask --fail --output page --json @- "$api/login"
}

as_gitea_administrator() {
  printf 'machine git.%s login gitea-admin password %s\n' "$DOMAIN" "$(secret gitea gitea-admin-password password)" >.netrc
}
git_push() {
  as_gitea_administrator
  git init --quiet --initial-branch=main work || return
  head -c 2000000 /dev/urandom >work/photo
  git -C work add photo &&
    git -C work -c user.name=user -c user.email=user@example.org commit --quiet --message "Add a photo" &&
    GIT_SSL_CAINFO=$ROOTS GIT_TERMINAL_PROMPT=0 timeout 60 \
      git -C work push --quiet --force "https://git.$DOMAIN/gitea-admin/commits.git" main
}

# realm PATH [OPTIONS OF CURL]: the lab's realm, as its administrator.
realm() {
  secret identity identity-admin password |
    ask --fail --data 'grant_type=password&client_id=admin-cli&username=admin' --data-urlencode password@- \
      "https://auth.$DOMAIN/realms/master/protocol/openid-connect/token" |
    sed 's/.*"access_token":"\([^"]*\)".*/Authorization: Bearer \1/' >header || return
  ask --fail --header @header "https://auth.$DOMAIN/admin/realms/platform$1" "${@:2}"
}
forge() { ask --netrc "https://git.$DOMAIN/api/v1$1" "${@:2}"; }

# The user and the repository of the journeys above. Synapse cannot delete a user, so each run has another name.
join() {
  printf 'commits-%s' "$RANDOM$RANDOM" >"$ACCOUNT/name"
  head -c 18 /dev/urandom | base64 | tr -dc A-Za-z0-9 >"$ACCOUNT/password"
  cat >user <<USER
{"username": "$(cat "$ACCOUNT/name")", "email": "$(cat "$ACCOUNT/name")@example.org", "emailVerified": true, "enabled": true,
 "firstName": "Bench", "lastName": "Mark", "groups": ["/platform-users"],
 "credentials": [{"type": "password", "temporary": false, "value": "$(cat "$ACCOUNT/password")"}]}
USER
  realm /users --json @user && as_gitea_administrator && forge /user/repos --fail --output page --json '{"name": "commits", "private": true}'
}
# Removes those of killed runs too.
leave() {
  local each
  realm '/users?username=commits-&briefRepresentation=true' --output users || return
  for each in $(grep -o '"id":"[^"]*"' users | cut -d '"' -f 4); do realm "/users/$each" --request DELETE || return; done
  as_gitea_administrator
  forge /repos/gitea-admin/commits --output page --request DELETE && forge '/users/search?q=commits-' --fail --output users || return
  for each in $(grep -o '"login":"commits-[0-9]*"' users | cut -d '"' -f 4); do
    forge "/admin/users/$each?purge=true" --fail --request DELETE || return
  done
}

# The shop

# storefront HOST: several times, since the pods behind it take turns.
storefront() {
  for _ in 1 2 3; do shows "https://$1.$DOMAIN/" "<title>The shop" && shows "https://$1.$DOMAIN/assets/app.js" "fetch(" || return; done
}
shop() { storefront shop; }
outlet() { storefront outlet; }
items() { shows "https://shop.$DOMAIN/api/items" teapot; }
basket() { shows "https://shop.$DOMAIN/cgi-bin/basket" teapot; }
help_page() { shows "https://outlet.$DOMAIN/help/" "Opening hours"; }

# The depot, whose commits turn spring into autumn. Each takes the name of a ConfigMap.

data() { "$KUBECTL" --namespace "$NAMESPACE" get configmap "$1" --ignore-not-found --output 'jsonpath={.data}'; }
stays() { data "$1" >page && { grep -q spring page && ! grep -q autumn page || fail "$1 has: $(cat page)"; }; }
follows() { data "$1" >page && { grep -q autumn page || fail "$1 has: $(cat page)"; }; }
absent() { data "$1" >page && { [ ! -s page ] || fail "$1 exists"; }; }

. "${BASH_SOURCE[0]%/*}/unseen.sh"
