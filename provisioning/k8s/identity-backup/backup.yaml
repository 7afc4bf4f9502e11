apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: identity-backup, namespace: identity}
spec:
  # Layer 00 has sealed them, so the next cluster can open the repositories of this one.
  encryptedData:
    password: ${identity_backup_password}
    key: ${identity_backup_key}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: identity-backup, namespace: identity}
data:
  ssh_config: IdentityFile /etc/ssh/key
  ssh_known_hosts: |
    ${backup_store_known_host}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: identity-backup
  namespace: identity
  annotations: {clusterspec/backs-up: keycloak}
spec:
  # After Gitea's: each account in that backup has its user in this one.
  schedule: "52 2 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app.kubernetes.io/name: identity-backup}}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
          initContainers:
            # H2 reuses the blocks of its file, so a plain copy may mix two states. A copy that still equals the file
            # afterwards is the state of one moment, from which H2 starts as after a kill.
            - name: database
              image: ${image_restic}
              imagePullPolicy: IfNotPresent
              command:
                - /bin/sh
                - -euc
                - |
                  # H2 writes a commit within half a second.
                  sleep 1
                  for try in $(seq 200); do
                    cp /data/h2/keycloakdb.mv.db /copy/
                    cmp -s /data/h2/keycloakdb.mv.db /copy/keycloakdb.mv.db && exit 0
                    sleep 0.2
                  done
                  echo "error: the database has changed during each of $try copies" >&2
                  exit 1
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
                  restic backup /data --host=identity
                  restic forget --keep-last=7 --prune
              env:
                - {name: RESTIC_REPOSITORY, value: "${backup_store}/identity"}
                - name: RESTIC_PASSWORD
                  valueFrom: {secretKeyRef: {name: identity-backup, key: password}}
                - {name: RESTIC_CACHE_DIR, value: /tmp/cache}
              resources: *resources
              securityContext: *confined
              volumeMounts:
                - *data
                # The copy takes the place of the database, so a restore needs no further step.
                - {name: copy, mountPath: /data/h2/keycloakdb.mv.db, subPath: keycloakdb.mv.db, readOnly: true}
                - {name: ssh, mountPath: /etc/ssh, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: data
              persistentVolumeClaim: {claimName: keycloak}
            - name: copy
              emptyDir: {}
            - name: ssh
              projected:
                sources:
                  - configMap: {name: identity-backup}
                  - secret: {name: identity-backup, items: [{key: key, path: key}]}
            - name: tmp
              emptyDir: {}
