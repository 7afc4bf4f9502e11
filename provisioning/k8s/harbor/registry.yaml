apiVersion: v1
kind: Namespace
metadata: {name: registry}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: registry, namespace: registry}
data:
  config.yml: |
    version: 0.1
    log: {level: warn, accesslog: {disabled: true}}
    storage:
      filesystem: {rootdirectory: /var/lib/registry}
      maintenance: {uploadpurging: {enabled: false}}
    proxy: {remoteurl: https://${upstream_registry}}
    http: {addr: ":5000", prefix: ${registry_prefix}/}
  # A cache accepts no push, so a second server stores the platform's own images.
  hosted.yml: |
    version: 0.1
    log: {level: error, accesslog: {disabled: true}}
    storage:
      filesystem: {rootdirectory: /var/lib/registry/hosted}
      delete: {enabled: true}
      maintenance: {uploadpurging: {enabled: false}}
    http: {addr: ":5001"}
  upstream.crt: ${upstream_authority}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: registry, namespace: registry}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: registry, namespace: registry, labels: {app.kubernetes.io/name: registry}}
spec:
  selector: {app.kubernetes.io/name: registry}
  ports: [{name: http, port: 80, targetPort: http}, {name: hosted, port: 81, targetPort: hosted}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: registry, namespace: registry, labels: {app.kubernetes.io/name: registry}}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: registry}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: registry}
      annotations: {clusterspec.lab/configuration: "${harbor_checksum}"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: registry
          image: ${image_registry}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/docker-registry, serve, /etc/docker/registry/config.yml]
          # The root certificate of the upstream registry.
          env: [{name: SSL_CERT_FILE, value: /etc/docker/registry/upstream.crt}]
          ports: [{containerPort: 5000, name: http, protocol: TCP}]
          readinessProbe: {httpGet: {path: "${registry_prefix}/v2/", port: http}, periodSeconds: 3, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 160Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/registry}
            - {name: config, mountPath: /etc/docker/registry, readOnly: true}
        - name: hosted
          image: ${image_registry}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/docker-registry, serve, /etc/docker/registry/hosted.yml]
          ports: [{containerPort: 5001, name: hosted, protocol: TCP}]
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 160Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/registry}
            - {name: config, mountPath: /etc/docker/registry, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: registry}
        - name: config
          configMap: {name: registry}
