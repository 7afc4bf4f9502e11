apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: logs, namespace: monitoring}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 20Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: logs, namespace: monitoring, labels: {app.kubernetes.io/name: victoria-logs}}
spec:
  selector: {app.kubernetes.io/name: victoria-logs}
  ports: [{name: http, port: 9428, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: logs, namespace: monitoring, labels: {app.kubernetes.io/name: victoria-logs}}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: victoria-logs}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: victoria-logs}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: victoria-logs
          image: ${image_victoria_logs}
          imagePullPolicy: IfNotPresent
          args: [-storageDataPath=/data, -retentionPeriod=7d, -memory.allowedBytes=64MiB, -loggerLevel=WARN]
          ports: [{containerPort: 9428, name: http}]
          readinessProbe: {httpGet: {path: /health, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 48Mi}, limits: {memory: 400Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: logs}
