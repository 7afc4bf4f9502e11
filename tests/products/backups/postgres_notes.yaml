# An application whose backup only a command restores. Its class has folders of a small disk, which the test mounts.
apiVersion: v1
kind: Namespace
metadata: {name: notes}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: small}
provisioner: rancher.io/local-path
parameters: {pathPattern: "small/{{ .PVName }}"}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Retain
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: notes}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 500Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: notes, namespace: notes}
spec:
  selector: {matchLabels: {app: notes}}
  template:
    metadata: {labels: {app: notes}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: notes
          image: IMAGE
          imagePullPolicy: IfNotPresent
          # With the file `grow`, it writes into one open file without end, and is never ready.
          command:
            - sh
            - -c
            - |
              trap 'echo decrypted >/data/at-the-end; exit' TERM
              exec 3>>/data/log
              while sleep 0.1; do [ ! -e /data/grow ] || dd if=/dev/zero bs=1M count=2 >&3 2>/dev/null; done
          readinessProbe: {exec: {command: [test, "!", -e, /data/grow]}, periodSeconds: 1, timeoutSeconds: 10}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup, namespace: notes}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: backup
              image: IMAGE
              imagePullPolicy: IfNotPresent
              command: [tar, -cf, /dev/null, /data]
              volumeMounts: [{name: data, mountPath: /data, readOnly: true}]
          volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
