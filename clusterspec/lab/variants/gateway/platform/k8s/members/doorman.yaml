# Forward authentication: Traefik asks this oauth2-proxy about each request of a route with the Middleware.
apiVersion: apps/v1
kind: Deployment
metadata: {name: doorman, labels: {app.kubernetes.io/name: oauth2-proxy}}
spec:
  selector: {matchLabels: &labels {app.kubernetes.io/name: oauth2-proxy, app.kubernetes.io/instance: doorman}}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 2
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: oauth2-proxy
          image: ${image_oauth2_proxy}
          imagePullPolicy: IfNotPresent
          args:
            - --http-address=0.0.0.0:4180
            - --provider=oidc
            - --oidc-issuer-url=${issuer}
            - --provider-ca-file=/roots/ca.crt
            - --client-id=doorman
            - --redirect-url=https://auth.orchard.example.net/oauth2/callback
            - --code-challenge-method=S256
            - --email-domain=*
            - --reverse-proxy=true
            - --skip-provider-button=true
            - --silence-ping-logging=true
            - --cookie-name=_doorman
            - --cookie-domain=.orchard.example.net
            - --whitelist-domain=.orchard.example.net
            - --set-xauthrequest=true
            - --upstream=static://202
          env:
            - {name: OAUTH2_PROXY_CLIENT_SECRET, valueFrom: {secretKeyRef: {name: doorman-client, key: secret}}}
            - {name: OAUTH2_PROXY_COOKIE_SECRET, valueFrom: {secretKeyRef: {name: doorman-cookie, key: secret}}}
          ports: [{name: http, containerPort: 4180}]
          readinessProbe: {httpGet: {path: /ping, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          volumeMounts: [{name: roots, mountPath: /roots}]
      volumes: [{name: roots, configMap: {name: public-roots}}]
---
apiVersion: v1
kind: Service
metadata: {name: doorman}
spec:
  selector: {app.kubernetes.io/name: oauth2-proxy, app.kubernetes.io/instance: doorman}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: doorman}
spec:
  parentRefs: [{name: public, namespace: edge, sectionName: https}]
  hostnames: [auth.orchard.example.net]
  rules:
    - matches: [{path: {type: PathPrefix, value: /oauth2}}]
      backendRefs: [{name: doorman, port: 80}]
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: login}
spec:
  forwardAuth:
    address: http://doorman.members.svc.cluster.local/
    trustForwardHeader: true
    maxResponseBodySize: 65536
    authResponseHeaders: [X-Auth-Request-Email, X-Auth-Request-User]
