apiVersion: v1
kind: Namespace
metadata: {name: home}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: homepage, labels: {app.kubernetes.io/name: homepage}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: homepage}}
  template:
    metadata: {labels: {app.kubernetes.io/name: homepage}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: app
          image: ${image_python}
          imagePullPolicy: IfNotPresent
          args: [/program/server.py, Orchard]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          volumeMounts: [{name: program, mountPath: /program}]
      volumes: [{name: program, configMap: {name: web-server}}]
---
apiVersion: v1
kind: Service
metadata: {name: homepage}
spec:
  selector: {app.kubernetes.io/name: homepage}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: homepage}
spec:
  parentRefs: [{name: public, namespace: edge, sectionName: https}]
  hostnames: [www.orchard.example.net]
  rules:
    - backendRefs: [{name: homepage, port: 80}]
---
# The public Gateway's certificate is Traefik's for this name too.
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: status}
spec:
  ingressClassName: traefik-public
  entryPoints: [websecure]
  routes:
    - {kind: Rule, match: "Host(`status.orchard.example.net`)", services: [{name: homepage, port: 80}]}
  tls: {}
