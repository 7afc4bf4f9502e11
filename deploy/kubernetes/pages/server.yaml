# The reports quote logs and the inventory, and the server has no login. Only `kubectl port-forward` and the namespaces
# with this label can reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: clusterspec-pages, namespace: clusterspec}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: clusterspec-pages}}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    - namespaceSelector: {matchLabels: {clusterspec/reads-pages: "true"}}
    ports: [{port: 8080}]
---
apiVersion: v1
kind: Service
metadata: {name: clusterspec-pages, namespace: clusterspec}
spec:
  selector: {app.kubernetes.io/name: clusterspec-pages}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: clusterspec-pages, namespace: clusterspec}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: clusterspec-pages}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: clusterspec-pages, clusterspec/volume: clusterspec-nightly}
    spec:
      automountServiceAccountToken: false
      # See same-node.yaml.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {clusterspec/volume: clusterspec-nightly}}
      # Another user than that of the runs, so that it can read only what they publish.
      securityContext:
        runAsNonRoot: true
        runAsUser: 101
        runAsGroup: 101
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: nginx
        image: nginxinc/nginx-unprivileged:stable-alpine
        ports: [{name: http, containerPort: 8080}]
        # There is no page before the first run.
        readinessProbe: {tcpSocket: {port: http}}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        resources:
          requests: {cpu: 10m, memory: 32Mi}
          limits: {memory: 256Mi}
        volumeMounts:
        - {name: runs, mountPath: /usr/share/nginx/html, subPath: pages, readOnly: true}
        - {name: scratch, mountPath: /tmp}
      volumes:
      - name: runs
        persistentVolumeClaim: {claimName: clusterspec-nightly}
      - name: scratch
        emptyDir: {}
