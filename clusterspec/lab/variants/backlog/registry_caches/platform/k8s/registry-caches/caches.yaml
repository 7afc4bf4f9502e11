apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: caches, namespace: registry}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: caches, namespace: registry}
spec:
  selector: {app.kubernetes.io/name: caches}
  ports:
    - {name: ghcr, port: 5010}
    - {name: quay, port: 5011}
    - {name: registry-k8s-io, port: 5012}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: caches, namespace: registry, labels: {app.kubernetes.io/name: caches}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: caches}}
  template:
    metadata: {labels: {app.kubernetes.io/name: caches}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      # Each has the settings of Docker Hub's cache, but for its variables.
      containers:
        - name: ghcr
          image: ${image_registry}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/docker-registry, serve, /etc/docker/registry/config.yml]
          env:
            - {name: REGISTRY_PROXY_REMOTEURL, value: "https://ghcr.example"}
            - {name: REGISTRY_HTTP_ADDR, value: ":5010"}
            - {name: REGISTRY_HTTP_PREFIX, value: /ghcr-proxy/}
            - {name: REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY, value: /var/lib/registry/ghcr}
            - {name: SSL_CERT_FILE, value: /etc/docker/registry/upstream.crt}
          ports: [{containerPort: 5010, name: ghcr}]
          readinessProbe: {httpGet: {path: /ghcr-proxy/v2/, port: ghcr}, periodSeconds: 10, timeoutSeconds: 5}
          resources: &resources {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 160Mi}}
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: &mounts
            - {name: data, mountPath: /var/lib/registry}
            - {name: config, mountPath: /etc/docker/registry, readOnly: true}
        - name: quay
          image: ${image_registry}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/docker-registry, serve, /etc/docker/registry/config.yml]
          env:
            - {name: REGISTRY_PROXY_REMOTEURL, value: "https://quay.example"}
            - {name: REGISTRY_HTTP_ADDR, value: ":5011"}
            - {name: REGISTRY_HTTP_PREFIX, value: /quay-proxy/}
            - {name: REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY, value: /var/lib/registry/quay}
            - {name: SSL_CERT_FILE, value: /etc/docker/registry/upstream.crt}
          ports: [{containerPort: 5011, name: quay}]
          readinessProbe: {httpGet: {path: /quay-proxy/v2/, port: quay}, periodSeconds: 10, timeoutSeconds: 5}
          resources: *resources
          securityContext: *confined
          volumeMounts: *mounts
        - name: registry-k8s-io
          image: ${image_registry}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/docker-registry, serve, /etc/docker/registry/config.yml]
          env:
            - {name: REGISTRY_PROXY_REMOTEURL, value: "https://registry-k8s-io.example"}
            - {name: REGISTRY_HTTP_ADDR, value: ":5012"}
            - {name: REGISTRY_HTTP_PREFIX, value: /registry-k8s-io-proxy/}
            - {name: REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY, value: /var/lib/registry/registry-k8s-io}
            - {name: SSL_CERT_FILE, value: /etc/docker/registry/upstream.crt}
          ports: [{containerPort: 5012, name: registry-k8s-io}]
          readinessProbe: {httpGet: {path: /registry-k8s-io-proxy/v2/, port: registry-k8s-io}, periodSeconds: 10, timeoutSeconds: 5}
          resources: *resources
          securityContext: *confined
          volumeMounts: *mounts
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: caches}
        - name: config
          configMap: {name: registry}
