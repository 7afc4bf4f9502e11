apiVersion: apps/v1
kind: Deployment
metadata: {name: website}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: website}}
  template:
    metadata: {labels: {app.kubernetes.io/name: website}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: web
          image: ${image_busybox}
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, "8080", -h, /www]
          ports: [{containerPort: 8080, name: http}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 10, timeoutSeconds: 3}
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: pages, mountPath: /www, readOnly: true}]
      volumes: [{name: pages, configMap: {name: pages}}]
