# The witnesses of cases/unseen.yaml. journeys.sh sources this file and describes its environment.

SCRATCH=commits-witness

kube() { "$KUBECTL" --namespace "$@"; }
# retry SECONDS COMMAND...
retry() {
  local deadline=$((SECONDS + $1))
  until "${@:2}"; do [ "$SECONDS" -lt "$deadline" ] || return; sleep 2; done
}
# field_matches NAMESPACE OBJECT JSONPATH PATTERN: leaves the value in `page`.
field_matches() { kube "$1" get "$2" --output "jsonpath=$3" >page && grep -qE -- "$4" page; }
busybox_image() { kube clusterspec-probe get daemonset/pod-probe --output 'jsonpath={.spec.template.spec.containers[0].image}'; }

# `verify` would count a leftover object as part of the next change.
remove_witness_objects() {
  local volume
  volume=$(kube "$SCRATCH" get pvc/data --ignore-not-found --output 'jsonpath={.spec.volumeName}')
  "$KUBECTL" delete namespace "$SCRATCH" --ignore-not-found --timeout=120s &&
    "$KUBECTL" delete jobs --all-namespaces --field-selector "metadata.name=$SCRATCH" --cascade=foreground --timeout=60s &&
    { [ -z "$volume" ] || "$KUBECTL" wait "pv/$volume" --for=delete --timeout=60s; }
}
create_scratch_namespace() {
  trap remove_witness_objects EXIT
  "$KUBECTL" create namespace "$SCRATCH" && kube "$SCRATCH" wait serviceaccount/default --for=create
}

# Applications

gitea_first_sign_in() {
  as_gitea_administrator
  forge "/admin/users/$(cat "$ACCOUNT/name")?purge=true" --output page --request DELETE && gitea_sign_in
}
# with_public_repository COMMAND...: the ordinary user owns the repository `witness` while the command runs.
with_public_repository() {
  local owner status
  owner=$(cat "$ACCOUNT/name")
  gitea_sign_in && as_gitea_administrator || return
  forge /user/repos --fail --output page --header "Sudo: $owner" --json '{"name": "witness", "auto_init": true}' && "$@"
  status=$?
  forge "/repos/$owner/witness" --output page --request DELETE
  return "$status"
}
gitea_user_creates_repository() { with_public_repository true; }
# The other HOME has no .netrc.
gitea_public_clone() {
  with_public_repository env HOME="$PWD/anonymous" GIT_SSL_CAINFO="$ROOTS" GIT_TERMINAL_PROMPT=0 \
    timeout 60 git clone --quiet "https://git.$DOMAIN/$(cat "$ACCOUNT/name")/witness.git"
}
gitea_offers_no_registration() {
  browse --output page "https://git.$DOMAIN/user/sign_up" || return
  ! grep -q 'name="retype"' page || fail "an anonymous user gets the registration form"
}
matrix_upload() {
  matrix_sign_in || return
  sed 's/.*"access_token": *"\([^"]*\)".*/Authorization: Bearer \1/' page >header
  ask --fail --header @header --header 'Content-Type: text/plain' --data witness "https://matrix.$DOMAIN/_matrix/media/v3/upload"
}
matrix_alias_lookup() {
  ask --include --output page "https://matrix.$DOMAIN/_matrix/client/v3/directory/room/%23witness:$DOMAIN" || return
  grep -q M_NOT_FOUND page || fail "the response is not from Synapse: $(head -1 page)"
}
synapse_pod_is_admitted() {
  field_matches matrix deployment/synapse '{.spec.template.spec}' containers || return
  printf '{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "witness"}, "spec": %s}' "$(cat page)" |
    kube matrix create --dry-run=server --filename -
}
registry_accepts_upload() {
  local upload
  upload=$(ask --fail --output page --write-out '%header{location}' --request POST "https://registry.$DOMAIN/v2/witness/blobs/uploads/") &&
    ask --output page --request DELETE "$upload"
}
keycloak_admin_console() { shows "https://auth.$DOMAIN/admin/" security-admin-console; }

# Infrastructure

name_server_accepts_tcp() {
  name_server && { timeout 5 bash -c ': </dev/tcp/$NAME_SERVER/53' || fail "TCP port 53 accepts no connection"; }
}
# The path is a secret, so curl reads it from standard input.
flux_webhook() {
  field_matches flux-system receiver/git-server '{.status.webhookPath}' hook || return
  printf 'url = https://flux.%s%s\n' "$DOMAIN" "$(cat page)" | ask --fail --config - --request POST
}
certificate_is_ready() { field_matches "$SCRATCH" certificate/witness '{.status.conditions[?(@.type=="Ready")].status}' True; }
order_has_ended() { certificate_is_ready || field_matches "$SCRATCH" events '{.items[*].message}' "no configured challenge solvers"; }
certificate_is_issued() {
  create_scratch_namespace && kube "$SCRATCH" create --filename - <<OBJECTS || return
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: witness}
spec: {secretName: witness, dnsNames: [witness-$RANDOM.$DOMAIN], issuerRef: {name: letsencrypt-prod, kind: ClusterIssuer}}
OBJECTS
  retry 120 order_has_ended || fail "the ACME order took more than 120 s" || return
  certificate_is_ready || fail "no solver matches the hostname"
}
# The default StorageClass uses the same setup script, but would retain the volume.
new_volume_is_writable() {
  create_scratch_namespace && kube "$SCRATCH" create --filename - <<OBJECTS || return
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: moving, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: witness}
spec:
  restartPolicy: Never
  securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
    - name: writer
      image: $(busybox_image)
      imagePullPolicy: IfNotPresent
      command: [/bin/sh, -c, "echo >/data/file"]
      volumeMounts: [{name: data, mountPath: /data}]
OBJECTS
  retry 90 field_matches "$SCRATCH" pod/witness '{.status.phase}' 'Succeeded|Failed'
  grep -q Succeeded page || fail "the pod is $(cat page): $(kube "$SCRATCH" logs witness)"
}
config_change_restarts_workload() {
  create_scratch_namespace &&
    kube "$SCRATCH" create configmap witness --from-literal=season=spring &&
    kube "$SCRATCH" create deployment witness --replicas=0 --image="$(busybox_image)" &&
    kube "$SCRATCH" annotate deployment/witness configmap.reloader.stakater.com/reload=witness &&
    kube "$SCRATCH" patch configmap/witness --patch '{"data": {"season": "autumn"}}' || return
  retry 15 field_matches "$SCRATCH" deployment/witness '{.spec.template.metadata.annotations}' last-reloaded-from ||
    fail "the Deployment was not restarted within 15 s"
}
# backup_succeeds NAMESPACE CRONJOB: the Job has no owner, so that the CronJob's status stays unchanged.
backup_succeeds() {
  trap remove_witness_objects EXIT
  kube "$1" create job "$SCRATCH" --from "cronjob/$2" --dry-run=client --output json >job.json &&
    kube "$1" patch --local --filename job.json --type merge --output json \
      --patch '{"metadata": {"ownerReferences": null}, "spec": {"backoffLimit": 0}}' | kube "$1" create --filename - || return
  retry 120 field_matches "$1" "job/$SCRATCH" '{.status.conditions[*].type}' 'Complete|Failed'
  grep -q Complete page || fail "the Job did not complete: $(kube "$1" logs "job/$SCRATCH" --container restic | tr '\n' ' ' | tail -c 250)"
}

# Monitoring

# monitoring_shows SERVICE:PORT PATH TEXT
monitoring_shows() { "$KUBECTL" get --raw "/api/v1/namespaces/monitoring/services/$1/proxy$2" >page && grep -qF -- "$3" page; }
alert_rule_is_loaded() { monitoring_shows prometheus:9090 /api/v1/rules "\"name\":\"$1\"" || fail "Prometheus has no rule $1"; }
node_metrics() {
  monitoring_shows prometheus:9090 '/api/v1/query?query=node_memory_MemTotal_bytes' '"value"' || fail "Prometheus has no node memory metric"
}
# send_alert SECONDS: a warning that ends after this time.
send_alert() {
  local end
  end=$(date --utc --date="$1 seconds" +%FT%T.%3NZ)
  kube monitoring exec deployment/alertmanager --container config-reloader -- wget -q -O - --header 'Content-Type: application/json' \
    --post-data "[{\"labels\": {\"alertname\": \"Witness\", \"severity\": \"warning\"}, \"endsAt\": \"$end\"}]" http://127.0.0.1:9093/api/v2/alerts
}
warning_is_not_inhibited() {
  send_alert 30 || return
  trap 'send_alert 0' EXIT
  monitoring_shows alertmanager:9093 '/api/v2/alerts?inhibited=false' Witness || fail "a new warning is inhibited"
}
request_is_logged() {
  local marker=witness$RANDOM$RANDOM
  ask --output page "https://test.$DOMAIN/$marker" || return
  retry 25 monitoring_shows logs:9428 "/select/logsql/query?query=_time:5m%20(RequestPath:$marker%20OR%20$marker)" "$marker" ||
    fail "the log store has no access log line for the request after 25 s"
}
