# For .bazelrc: build --remote_cache=https://bazel-remote-cache.DOMAIN, with the user and the password in ~/.netrc.
apiVersion: v1
kind: Namespace
metadata: {name: bazel-remote}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: bazel-remote}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 2Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bazel-remote, labels: &labels {app.kubernetes.io/name: bazel-remote}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
      containers:
        - name: bazel-remote
          image: ${image_bazel_remote}
          imagePullPolicy: IfNotPresent
          args:
            - --dir=/data
            - --max_size=1
            - --http_address=0.0.0.0:8080
            - --grpc_address=none
            - --htpasswd_file=/users/htpasswd
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /data}, {name: users, mountPath: /users}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: bazel-remote}}
        - {name: users, secret: {secretName: bazel-remote-users}}
---
apiVersion: v1
kind: Service
metadata: {name: bazel-remote}
spec:
  selector: {app.kubernetes.io/name: bazel-remote}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: bazel-remote
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["bazel-remote-cache.${domain}"], secretName: bazel-remote-tls}]
  rules:
    - host: bazel-remote-cache.${domain}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: bazel-remote, port: {name: http}}}}
