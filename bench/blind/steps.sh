# The steps from which the scripts of incidents are written. They run on the lab's workstation, in an empty folder.
# APP: the application's random name; NAMESPACE: its own, of the same name; HOST: its name in the zone DOMAIN;
# IMAGE: busybox; INGRESS, RESOLVER: addresses; LAB: the lab's folder; PATIENCE: seconds for one wait.
# Arguments that describe objects are the content of a YAML mapping in flow style.

k() { "$KUBECTL" --namespace "$NAMESPACE" "$@"; }
put() { echo "{apiVersion: $1, kind: $2, metadata: {name: $3}, $4}" | document | k create --validate=false -f -; }
# kubectl takes whatever begins with a brace for JSON, unless a document marker comes first.
document() { echo ---; cat; }
merge() { k patch "$1" --type=merge -p "$(echo "{$2}" | document)"; }
await() { k wait "$1" --for=condition=Ready --timeout="${PATIENCE}s"; }
# image NAMESPACE NAME: the image of this name that runs there.
image() { NAMESPACE=$1 k get pods -o jsonpath='{..image}' | tr ' ' '\n' | grep -m1 "/$2:"; }

# web [POD]: a Deployment and its Service, available when this returns; POD is merged into the pod's spec.
web() {
  put v1 Service "$APP" "spec: {selector: {app: $APP}, ports: [{name: http, port: 80, targetPort: http}]}"
  echo "{apiVersion: apps/v1, kind: Deployment, metadata: {name: $APP}, spec: {
    strategy: {type: Recreate}, selector: {matchLabels: {app: $APP}},
    template: {metadata: {labels: {app: $APP}}, spec: {
      terminationGracePeriodSeconds: 1, securityContext: {runAsUser: 65534},
      containers: [{
        name: web, image: '$IMAGE', ports: [{name: http, containerPort: 8080}],
        command: [sh, -c, 'echo $APP >/tmp/index.html; exec httpd -f -p 8080 -h /tmp'],
        resources: {limits: {memory: 32Mi}}, readinessProbe: {httpGet: {port: http}, periodSeconds: 5}}]}}}}" \
    | document | k patch --local -f - -o json -p "$(echo "{spec: {template: {spec: {${1:-}}}}}" | document)" \
    | k create --validate=false -f -
  k rollout status "deployment/$APP" --timeout="${PATIENCE}s"
}
pod() { k patch "deployment/$APP" -p "$(echo "{spec: {template: {spec: {$1}}}}" | document)"; }
container() { pod "containers: [{name: web, $1}]"; }

# ingress NAME HOST ANNOTATIONS SPEC
ingress() {
  echo "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: $1, annotations: {$3}}, spec: {
    ingressClassName: nginx, $4 rules: [{host: $2, http: {paths: [
      {path: /, pathType: Prefix, backend: {service: {name: $APP, port: {name: http}}}}]}}]}}" \
    | document | k create --validate=false -f -
}
# The application as a website with a certificate, which answers when this returns.
site() {
  ingress "$APP" "$HOST" "cert-manager.io/cluster-issuer: letsencrypt-prod" "tls: [{hosts: [$HOST], secretName: $APP-tls}],"
  k wait "certificate/$APP-tls" --for=create --timeout="${PATIENCE}s"
  await "certificate/$APP-tls"
  curl -fsSk -m 10 --retry 10 --retry-delay 2 --retry-all-errors --resolve "$HOST:443:$INGRESS" "https://$HOST/"
}

# A volume that exists on every node and needs no removal there.
volume() { put v1 PersistentVolume "$APP" "spec: {$1 capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], hostPath: {path: /tmp}}"; }
claim() { put v1 PersistentVolumeClaim "$APP" "spec: {$1 accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}"; }
mount_claim() {
  pod "volumes: [{name: data, persistentVolumeClaim: {claimName: $APP}}],
    containers: [{name: web, volumeMounts: [{name: data, mountPath: /data, readOnly: true}]}]"
}

# nightly CONTAINER: a CronJob, and its first Job.
nightly() {
  put batch/v1 CronJob "$APP-backup" "spec: {schedule: '17 3 * * *', jobTemplate: {spec: {backoffLimit: 0, template: {
    spec: {restartPolicy: Never, containers: [{name: backup, image: '$IMAGE', $1}]}}}}}"
  k create job "$APP-backup-1" --from="cronjob/$APP-backup"
}
# The repository's folder ./terraform has no manifest, so a Kustomization of it is Ready and applies nothing.
kustomization() {
  put kustomize.toolkit.fluxcd.io/v1 Kustomization "$APP" "spec: {interval: 1h, prune: false, $1,
    sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}"
}
# vault_store TRUST ROLE
vault_store() {
  put external-secrets.io/v1beta1 SecretStore "$APP" "spec: {provider: {vault: {$1
    server: 'https://instance.vault.svc.cluster.local:8200', path: kv, version: v2,
    auth: {kubernetes: {mountPath: kubernetes, role: $2, serviceAccountRef: {name: default, audiences: [vault]}}}}}}"
}
# external_secret KIND STORE
external_secret() {
  put external-secrets.io/v1beta1 ExternalSecret "$APP-login" "spec: {secretStoreRef: {kind: $1, name: $2},
    data: [{secretKey: password, remoteRef: {key: $APP/login, property: password}}]}"
}

# identity PATH [OPTIONS OF CURL]
identity() { curl -sSk -m 60 --resolve "auth.$DOMAIN:443:$INGRESS" "https://auth.$DOMAIN$1" "${@:2}"; }
# realm METHOD PATH: the lab's realm, as its administrator; PUT reads its body. No secret is in a command line.
realm() {
  NAMESPACE=identity k get secret identity-admin -o json \
    | jq -j '.data | map_values(@base64d | @uri) | "grant_type=password&client_id=admin-cli&username=\(.username)&password=\(.password)"' \
    | identity /realms/master/protocol/openid-connect/token -f -d @- \
    | jq -er '"Authorization: Bearer \(.access_token)"' >"header.$1"
  local body=()
  if [ "$1" = PUT ]; then body=(--json @-); fi
  identity "/admin/realms/platform$2" -f -X "$1" -H "@header.$1" "${body[@]}"
}

# Witnesses: each succeeds if the pattern is found.
says() { k get "$1" -o json | grep -E -- "$2" >/dev/null; }
logged() { k logs -l "app=$APP" --tail=20 | grep -E -- "$1" >/dev/null; }
answers() { curl -sk -m 5 -o /dev/null -w '%{http_code}' --resolve "$HOST:443:$INGRESS" "https://$HOST/" | grep -Eq "$1"; }
