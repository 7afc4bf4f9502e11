apiVersion: apps/v1
kind: Deployment
metadata: {name: notes, labels: {app.kubernetes.io/name: notes}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: notes}}
  template:
    metadata: {labels: {app.kubernetes.io/name: notes}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: app
          image: ${image_python}
          imagePullPolicy: IfNotPresent
          args: [/program/server.py, Notes]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          volumeMounts: [{name: program, mountPath: /program}]
      volumes: [{name: program, configMap: {name: web-server}}]
---
apiVersion: v1
kind: Service
metadata: {name: notes}
spec:
  selector: {app.kubernetes.io/name: notes}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: notes}
spec:
  parentRefs: [{name: public, namespace: edge, sectionName: https}]
  hostnames: [notes.orchard.example.net]
  rules:
    - matches: [{path: {type: PathPrefix, value: /}}]
      filters: &login [{type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: login}}]
      backendRefs: [{name: notes, port: 80}]
    - matches: [{path: {type: PathPrefix, value: /api}}]
      filters: *login
      backendRefs: [{name: notes, port: 80}]
