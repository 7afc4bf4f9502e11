apiVersion: v1
kind: ConfigMap
metadata: {name: alertmanager, namespace: monitoring}
data:
  alertmanager.yaml: |
    route:
      receiver: owner
      group_by: [alertname, namespace]
      group_wait: 1s
      group_interval: 10s
      repeat_interval: 4h
      routes:
        - {matchers: [alertname="Watchdog"], receiver: owner, repeat_interval: 1m}
        # The alerts that scenarios cause page nobody.
        - {matchers: ['namespace=~"clusterspec-[0-9a-f]{8}-.*"'], receiver: clusterspec, group_wait: 0s, group_interval: 2s}
    receivers:
      - name: owner
        webhook_configs: [{url: "${alert_receiver}", send_resolved: true}]
      - name: clusterspec
        webhook_configs: [{url: "${alert_receiver}", send_resolved: true}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: alertmanager, namespace: monitoring}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: alertmanager, namespace: monitoring, labels: {app.kubernetes.io/name: alertmanager}}
spec:
  selector: {app.kubernetes.io/name: alertmanager}
  ports: [{name: http, port: 9093, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: alertmanager, namespace: monitoring, labels: {app.kubernetes.io/name: alertmanager}}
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
