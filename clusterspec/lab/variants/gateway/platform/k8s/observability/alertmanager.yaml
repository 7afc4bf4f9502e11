apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: alertmanager, namespace: observability}
spec:
  storageClassName: local-disk
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: alertmanager-main, namespace: observability, labels: {app.kubernetes.io/name: alertmanager}}
spec:
  selector: {app.kubernetes.io/name: alertmanager}
  ports: [{name: http, port: 9093, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: alertmanager-main, namespace: observability, labels: {app.kubernetes.io/name: alertmanager}}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: alertmanager}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: alertmanager}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: alertmanager
          image: ${image_alertmanager}
          imagePullPolicy: IfNotPresent
          args: [--config.file=/config/alertmanager.yaml, --storage.path=/data, --cluster.listen-address=]
          ports: [{containerPort: 9093, name: http}]
          readinessProbe: {httpGet: {path: /-/ready, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /config, readOnly: true}
        - name: config-reloader
          image: ${image_busybox}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, /program/reload.sh, "9093"]
          resources: {requests: {cpu: 1m, memory: 2Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: program, mountPath: /program, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: alertmanager}
        - name: config
          configMap: {name: alertmanager}
        - name: program
          configMap: {name: reloading}
