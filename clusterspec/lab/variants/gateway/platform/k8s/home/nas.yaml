# It has a certificate of its own, and the internal Gateway passes TLS on.
apiVersion: apps/v1
kind: Deployment
metadata: {name: nas, labels: {app.kubernetes.io/name: nas}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: nas}}
  template:
    metadata: {labels: {app.kubernetes.io/name: nas}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: app
          image: ${image_python}
          imagePullPolicy: IfNotPresent
          args: [/program/server.py, NAS, /certificate]
          ports: [{name: https, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: https, scheme: HTTPS}, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          volumeMounts: [{name: program, mountPath: /program}, {name: certificate, mountPath: /certificate}]
      volumes: [{name: program, configMap: {name: web-server}}, {name: certificate, secret: {secretName: nas-certificate}}]
---
apiVersion: v1
kind: Service
metadata: {name: nas}
spec:
  selector: {app.kubernetes.io/name: nas}
  ports: [{name: https, port: 443, targetPort: https}]
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: nas}
spec:
  secretName: nas-certificate
  dnsNames: [nas.orchard.example.net]
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: public-acme, kind: ClusterIssuer}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {name: nas}
spec:
  parentRefs: [{name: internal, namespace: edge, sectionName: passthrough}]
  hostnames: [nas.orchard.example.net]
  rules:
    - backendRefs: [{name: nas, port: 443}]
