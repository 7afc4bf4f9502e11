apiVersion: v1
kind: Namespace
metadata: {name: drive-backup}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: drive-backup}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 1Gi}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: drive-backup}
spec:
  schedule: "23 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app.kubernetes.io/name: drive-backup}}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
          containers:
            - name: rclone
              image: ${image_rclone}
              imagePullPolicy: IfNotPresent
              # What is deleted or overwritten in the Drive moves to a folder of this run.
              command:
                - /bin/sh
                - -euc
                - 'rclone sync drive: /backup/current --backup-dir=/backup/former/$(date +%FT%H%M%S)'
              env: [{name: RCLONE_CONFIG, value: /settings/rclone.conf}]
              resources: {requests: {cpu: 5m, memory: 64Mi}, limits: {memory: 512Mi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: backup, mountPath: /backup}, {name: settings, mountPath: /settings}]
          volumes:
            - {name: backup, persistentVolumeClaim: {claimName: drive-backup}}
            - {name: settings, secret: {secretName: drive}}
