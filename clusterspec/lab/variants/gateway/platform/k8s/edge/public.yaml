# Serves the Gateways of the class traefik-public, and the IngressRoutes with that class.
apiVersion: apps/v1
kind: Deployment
metadata: {name: traefik-public, namespace: edge, labels: {app.kubernetes.io/name: traefik}}
spec:
  replicas: 1
  selector: {matchLabels: &labels {app.kubernetes.io/name: traefik, app.kubernetes.io/instance: public}}
  template:
    metadata: {labels: *labels}
    spec:
      serviceAccountName: traefik
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        # The port of a listener must be that of an entry point.
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
      containers:
        - name: traefik
          image: ${image_traefik}
          imagePullPolicy: IfNotPresent
          args:
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --log.level=INFO
            - --log.nocolor=true
            - --ping=true
            - --entrypoints.traefik.address=:8080
            - --entrypoints.web.address=:80
            - --entrypoints.websecure.address=:443
            - --providers.providersthrottleduration=500ms
            - --providers.kubernetescrd.ingressclass=traefik-public
            - --providers.kubernetesgateway.labelselector=reach=public
            - --providers.kubernetesgateway.statusaddress.service.namespace=edge
            - --providers.kubernetesgateway.statusaddress.service.name=traefik-public
          ports:
            - {containerPort: 80, name: web}
            - {containerPort: 443, name: websecure}
            - {containerPort: 8080, name: traefik}
          # It answers before it has read the routes.
          readinessProbe: {httpGet: {path: /ping, port: traefik}, initialDelaySeconds: 3, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 512Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: v1
kind: Service
metadata: {name: traefik-public, namespace: edge, labels: {app.kubernetes.io/name: traefik}}
spec:
  type: LoadBalancer
  selector: {app.kubernetes.io/name: traefik, app.kubernetes.io/instance: public}
  ports:
    - {name: web, port: 80, targetPort: web}
    - {name: websecure, port: 443, targetPort: websecure}
