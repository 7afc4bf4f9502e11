# Its route leads to an oauth2-proxy of its own, which passes the requests of users on.
apiVersion: apps/v1
kind: Deployment
metadata: {name: photos, labels: {app.kubernetes.io/name: photos}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: photos}}
  template:
    metadata: {labels: {app.kubernetes.io/name: photos}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: app
          image: ${image_python}
          imagePullPolicy: IfNotPresent
          args: [/program/server.py, Photos]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          volumeMounts: [{name: program, mountPath: /program}]
      volumes: [{name: program, configMap: {name: web-server}}]
---
apiVersion: v1
kind: Service
metadata: {name: photos}
spec:
  selector: {app.kubernetes.io/name: photos}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: photos-proxy, labels: {app.kubernetes.io/name: oauth2-proxy}}
spec:
  selector: {matchLabels: &labels {app.kubernetes.io/name: oauth2-proxy, app.kubernetes.io/instance: photos}}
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
            - --client-id=photos
            - --redirect-url=https://photos.orchard.example.net/oauth2/callback
            - --code-challenge-method=S256
            - --email-domain=*
            - --reverse-proxy=true
            - --skip-provider-button=true
            - --silence-ping-logging=true
            - --cookie-name=_photos
            - --upstream=http://photos.members.svc.cluster.local/
          env:
            - {name: OAUTH2_PROXY_CLIENT_SECRET, valueFrom: {secretKeyRef: {name: photos-client, key: secret}}}
            - {name: OAUTH2_PROXY_COOKIE_SECRET, valueFrom: {secretKeyRef: {name: photos-cookie, key: secret}}}
          ports: [{name: http, containerPort: 4180}]
          readinessProbe: {httpGet: {path: /ping, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          volumeMounts: [{name: roots, mountPath: /roots}]
      volumes: [{name: roots, configMap: {name: public-roots}}]
---
apiVersion: v1
kind: Service
metadata: {name: photos-proxy}
spec:
  selector: {app.kubernetes.io/name: oauth2-proxy, app.kubernetes.io/instance: photos}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: photos}
spec:
  parentRefs: [{name: public, namespace: edge, sectionName: https}]
  hostnames: [photos.orchard.example.net]
  rules:
    - backendRefs: [{name: photos-proxy, port: 80}]
