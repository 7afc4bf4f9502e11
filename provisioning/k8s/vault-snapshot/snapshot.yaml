# The volume is a folder of one node in the lab: the snapshots survive a failure of Vault, but not the loss of that
# machine. Copy them elsewhere to be safe. They are encrypted, like all of Vault's data.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: vault-snapshots, namespace: vault}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 2Gi}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: vault-snapshot, namespace: vault}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: vault-snapshot
  namespace: vault
  annotations: {clusterspec/backs-up: "vault-raft-instance-*"}
spec:
  schedule: "37 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app.kubernetes.io/name: vault-snapshot}}
        spec:
          restartPolicy: Never
          serviceAccountName: vault-snapshot
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
          containers:
            - name: snapshot
              image: ${image_openbao}
              imagePullPolicy: IfNotPresent
              command:
                - /bin/sh
                - -euc
                - |
                  umask 077
                  cd /snapshots
                  rm -f vault-*.new
                  # From the active server itself: a snapshot that a standby forwards may lack its end.
                  let_in() {
                    for BAO_ADDR in https://instance-0.vault.svc.cluster.local:8200 https://instance-1.vault.svc.cluster.local:8200 https://instance-2.vault.svc.cluster.local:8200; do
                      export BAO_ADDR
                      if [ "$(bao read -field=is_self sys/leader)" = true ]; then
                        BAO_TOKEN=$(bao write -field=token auth/${vault_login}/login role=snapshot jwt=@/token/vault)
                        export BAO_TOKEN
                        [ -n "$BAO_TOKEN" ] && return
                      fi
                    done
                    return 1
                  }
                  tries=5
                  # The active server may have changed just now.
                  until let_in; do
                    tries=$((tries - 1))
                    [ $tries -gt 0 ]
                    sleep 2
                  done
                  name=vault-$(date -u +%Y%m%dT%H%M%SZ).snap
                  bao operator raft snapshot save "$name.new"
                  # A partial snapshot never has the final name.
                  mv "$name.new" "$name"
                  ls -1 vault-*.snap | sort | head -n -3 | while read -r old; do rm -f "$old"; done
                  bao token revoke -self >/dev/null
              env:
                - {name: PATH, value: "/usr/bin:/bin"}
                - {name: HOME, value: /tmp}
                - {name: BAO_CACERT, value: /tls/ca.crt}
              resources: {requests: {cpu: 5m, memory: 48Mi}, limits: {memory: 256Mi}}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: snapshots, mountPath: /snapshots}
                - {name: tls, mountPath: /tls, readOnly: true}
                - {name: token, mountPath: /token, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: snapshots
              persistentVolumeClaim: {claimName: vault-snapshots}
            - name: tls
              secret:
                secretName: vault-internal-tls
                items: [{key: ca.crt, path: ca.crt}]
            - name: token
              projected:
                sources:
                  - serviceAccountToken: {path: vault, audience: "${vault_audience}", expirationSeconds: 600}
            - name: tmp
              emptyDir: {}
