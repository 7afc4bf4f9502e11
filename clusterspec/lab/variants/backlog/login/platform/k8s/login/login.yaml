apiVersion: v1
kind: Namespace
metadata: {name: login}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: public-roots}
data:
  ca.crt: ${public_roots}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: oauth2-proxy, labels: &labels {app.kubernetes.io/name: oauth2-proxy}}
spec:
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: oauth2-proxy
          image: ${image_oauth2_proxy}
          imagePullPolicy: IfNotPresent
          args:
            - --http-address=0.0.0.0:4180
            - --provider=oidc
            - --oidc-issuer-url=${login_issuer}
            - --provider-ca-file=/roots/ca.crt
            - --client-id=${login_client_id}
            - --redirect-url=https://login.${domain}/oauth2/callback
            - --code-challenge-method=S256
            - --email-domain=*
            - --reverse-proxy=true
            - --skip-provider-button=true
            - --silence-ping-logging=true
            - --cookie-domain=.${domain}
            - --whitelist-domain=.${domain}
            - --upstream=static://202
          env:
            - {name: OAUTH2_PROXY_CLIENT_SECRET, valueFrom: {secretKeyRef: {name: login-client, key: secret}}}
            - {name: OAUTH2_PROXY_COOKIE_SECRET, valueFrom: {secretKeyRef: {name: login-cookie, key: secret}}}
          ports: [{name: http, containerPort: 4180}]
          readinessProbe: {httpGet: {path: /ping, port: http}, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: roots, mountPath: /roots}]
      volumes: [{name: roots, configMap: {name: public-roots}}]
---
apiVersion: v1
kind: Service
metadata: {name: oauth2-proxy}
spec:
  selector: {app.kubernetes.io/name: oauth2-proxy}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: oauth2-proxy
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["login.${domain}"], secretName: oauth2-proxy-tls}]
  rules:
    - host: login.${domain}
      http:
        paths:
          - {path: /oauth2, pathType: Prefix, backend: {service: {name: oauth2-proxy, port: {name: http}}}}
