apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: powerdns-backup, namespace: dns-system}
spec:
  # Layer 00 has sealed them, so the next cluster can open the repositories of this one.
  encryptedData:
    password: ${powerdns_backup_password}
    key: ${powerdns_backup_key}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: powerdns-backup, namespace: dns-system}
data:
  ssh_config: IdentityFile /etc/ssh/key
  ssh_known_hosts: |
    ${backup_store_known_host}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: powerdns-backup
  namespace: dns-system
  annotations: {clusterspec/backs-up: data-mariadb-0}
spec:
  schedule: "57 2 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app.kubernetes.io/name: powerdns-backup}}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999}
          initContainers:
            # Into a file, not a pipe: a dump that fails must not be stored.
            - name: dump
              image: ${image_mariadb}
              imagePullPolicy: IfNotPresent
              command:
                - /bin/sh
                - -euc
                - mariadb-dump --no-defaults --host="$MYSQL_HOST" --user=pdns --single-transaction pdns >/dump/pdns.sql
              env:
                - {name: MYSQL_HOST, value: mariadb.dns-system.svc.cluster.local}
                - name: MYSQL_PWD
                  valueFrom: {secretKeyRef: {name: mariadb, key: MARIADB_PASSWORD}}
              resources: &resources {requests: {cpu: 5m, memory: 64Mi}, limits: {memory: 512Mi}}
              securityContext: &confined
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: dump, mountPath: /dump}
          containers:
            - name: restic
              image: ${image_restic}
              imagePullPolicy: IfNotPresent
              command:
                - /bin/sh
                - -euc
                - |
                  # Status 10: the repository does not exist.
                  restic cat config >/dev/null || { status=$?; [ $status = 10 ] || exit $status; restic init; }
                  restic backup /dump --host=powerdns
                  restic forget --keep-last=7 --prune
              env:
                - {name: RESTIC_REPOSITORY, value: "${backup_store}/powerdns"}
                - name: RESTIC_PASSWORD
                  valueFrom: {secretKeyRef: {name: powerdns-backup, key: password}}
                - {name: RESTIC_CACHE_DIR, value: /tmp/cache}
              resources: *resources
              securityContext: *confined
              volumeMounts:
                - {name: dump, mountPath: /dump, readOnly: true}
                - {name: ssh, mountPath: /etc/ssh, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: dump
              emptyDir: {}
            - name: ssh
              projected:
                sources:
                  - configMap: {name: powerdns-backup}
                  - secret: {name: powerdns-backup, items: [{key: key, path: key}]}
            - name: tmp
              emptyDir: {}
