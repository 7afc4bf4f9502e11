apiVersion: v1
kind: Namespace
metadata: {name: test-app}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: test-web-server, namespace: test-app}
data:
  index.html: |
    <!doctype html>
    <title>Talos Cluster Test</title>
    <h1>${test_app_host}</h1>
  members.html: |
    <!doctype html>
    <title>Members</title>
    <h1>Members</h1>
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: test-web-server, namespace: test-app, labels: {app.kubernetes.io/name: test-web-server}}
spec:
  replicas: 2
  selector: {matchLabels: {app.kubernetes.io/name: test-web-server}}
  template:
    metadata: {labels: {app.kubernetes.io/name: test-web-server}}
    spec:
      automountServiceAccountToken: false
      # Short: the server has no requests to complete.
      terminationGracePeriodSeconds: 5
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: test-web-server}}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: web
          image: ${image_busybox}
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, "8080", -h, /www]
          ports: [{containerPort: 8080, name: http, protocol: TCP}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 10m, memory: 4Mi}, limits: {memory: 32Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: page, mountPath: /www, readOnly: true}]
      volumes:
        - name: page
          configMap:
            name: test-web-server
            items: [{key: index.html, path: index.html}, {key: members.html, path: members/index.html}]
---
apiVersion: v1
kind: Service
metadata: {name: test-web-server, namespace: test-app}
spec:
  selector: {app.kubernetes.io/name: test-web-server}
  ports: [{name: http, port: 80, targetPort: http, protocol: TCP}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: test-web-server
  namespace: test-app
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${test_app_host}"], secretName: test-web-server-tls}]
  rules:
    - host: ${test_app_host}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: test-web-server, port: {name: http}}}}
---
# Forward authentication: the identity provider answers 401 without an access token.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: test-web-server-members
  namespace: test-app
  annotations: {nginx.ingress.kubernetes.io/auth-url: "${userinfo}"}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${test_app_host}"], secretName: test-web-server-tls}]
  rules:
    - host: ${test_app_host}
      http:
        paths:
          - {path: /members, pathType: Prefix, backend: {service: {name: test-web-server, port: {name: http}}}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: wildcard, namespace: test-app}
spec:
  secretName: wildcard-tls
  dnsNames: ["*.${domain}"]
  issuerRef: {name: letsencrypt-prod, kind: ClusterIssuer}
