# The smallest application that reads its password once, and logs in for each request.
apiVersion: v1
kind: ConfigMap
metadata: {name: ledger, namespace: ledger}
data:
  entries: |
    #!/bin/sh
    if count=$(mariadb --no-defaults --connect-timeout=3 -hdatabase -uledger -Ne 'select count(*) from entries' ledger); then
      printf 'Content-Type: text/plain\r\n\r\n%s entries\n' "$count"
    else
      printf 'Status: 503 Service Unavailable\r\nContent-Type: text/plain\r\n\r\nno login at the database\n'
    fi
---
apiVersion: v1
kind: Service
metadata: {name: ledger, namespace: ledger}
spec:
  selector: {app.kubernetes.io/name: ledger}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ledger
  namespace: ledger
  labels: {app.kubernetes.io/name: ledger}
  annotations: {reloader.stakater.com/auto: "true"}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: ledger}}
  template:
    metadata: {labels: {app.kubernetes.io/name: ledger}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 65534, runAsGroup: 65534, runAsNonRoot: true}
      containers:
        - name: ledger
          # It has BusyBox and the database's client.
          image: ${image_mariadb}
          imagePullPolicy: IfNotPresent
          command: [/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
          env:
            - name: MYSQL_PWD
              valueFrom: {secretKeyRef: {name: database, key: password}}
          ports: [{name: http, containerPort: 8080}]
          startupProbe: {tcpSocket: {port: http}, periodSeconds: 2, failureThreshold: 30}
          resources: {requests: {cpu: 1m, memory: 8Mi}, limits: {memory: 64Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: program, mountPath: /var/www/cgi-bin, readOnly: true}]
      volumes:
        - name: program
          configMap: {name: ledger, defaultMode: 0555}
