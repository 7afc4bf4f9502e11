apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: gitea-backup, namespace: gitea}
spec:
  # Layer 00 has sealed them, so the next cluster can open the repositories of this one.
  encryptedData:
    password: ${gitea_backup_password}
    key: ${gitea_backup_key}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: gitea-backup, namespace: gitea}
data:
  ssh_config: IdentityFile /etc/ssh/key
  ssh_known_hosts: |
    ${backup_store_known_host}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: gitea-backup
  namespace: gitea
  annotations: {clusterspec/backs-up: gitea}
spec:
  schedule: "47 2 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app.kubernetes.io/name: gitea-backup}}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
          initContainers:
            # The files of a database in use do not fit together, so SQLite copies it in one transaction.
            # It comes first: a repository that is newer than the database does no harm.
            - name: database
              image: ${image_restic}
              imagePullPolicy: IfNotPresent
              command:
                - /bin/sh
                - -euc
                - |
                  # Without a log, nothing has the database open, and SQLite could not create one here.
                  if [ -e /data/gitea.db-wal ]; then access=mode=ro; else access=immutable=1; fi
                  sqlite3 -bail "file:/data/gitea.db?$access" '.timeout 30000' '.backup /copy/gitea.db'
              resources: &resources {requests: {cpu: 5m, memory: 64Mi}, limits: {memory: 512Mi}}
              securityContext: &confined
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - &data {name: data, mountPath: /data, readOnly: true}
                - {name: copy, mountPath: /copy}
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
                  restic backup /data --host=gitea --exclude=/data/gitea.db-shm --exclude=/data/gitea.db-wal
                  restic forget --keep-last=7 --prune
              env:
                - {name: RESTIC_REPOSITORY, value: "${backup_store}/gitea"}
                - name: RESTIC_PASSWORD
                  valueFrom: {secretKeyRef: {name: gitea-backup, key: password}}
                - {name: RESTIC_CACHE_DIR, value: /tmp/cache}
              resources: *resources
              securityContext: *confined
              volumeMounts:
                - *data
                # The copy takes the place of the database, so a restore needs no further step.
                - {name: copy, mountPath: /data/gitea.db, subPath: gitea.db, readOnly: true}
                - {name: ssh, mountPath: /etc/ssh, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: data
              persistentVolumeClaim: {claimName: gitea}
            - name: copy
              emptyDir: {}
            - name: ssh
              projected:
                sources:
                  - configMap: {name: gitea-backup}
                  - secret: {name: gitea-backup, items: [{key: key, path: key}]}
            - name: tmp
              emptyDir: {}
