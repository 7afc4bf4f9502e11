apiVersion: v1
kind: Namespace
metadata: {name: activitywatch}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: activitywatch}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: activitywatch, labels: &labels {app.kubernetes.io/name: activitywatch}}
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
        - name: aw-server
          image: ${image_aw_server}
          imagePullPolicy: IfNotPresent
          args: [--host=0.0.0.0, --port=5600]
          env: [{name: HOME, value: /data}]
          ports: [{name: http, containerPort: 5600}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 64Mi}, limits: {memory: 256Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: activitywatch}}]
---
apiVersion: v1
kind: Service
metadata: {name: activitywatch}
spec:
  selector: {app.kubernetes.io/name: activitywatch}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: activitywatch
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["activitywatch.${domain}"], secretName: activitywatch-tls}]
  rules:
    - host: activitywatch.${domain}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: activitywatch, port: {name: http}}}}
