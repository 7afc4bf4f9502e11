apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: database, namespace: ledger}
spec:
  storageClassName: moving
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: database, namespace: ledger}
spec:
  selector: {app.kubernetes.io/name: database}
  ports: [{name: mysql, port: 3306}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: database, namespace: ledger}
data:
  # MariaDB's own images set the password only in a new folder. `init-file` sets it at every start.
  start: |
    cd /var/lib/mysql
    if [ ! -d data ]; then
      rm -rf new
      mkdir new
      {
        printf 'create database mysql;\nuse mysql;\n'
        cat /usr/share/mysql/mysql_system_tables.sql /usr/share/mysql/mysql_system_tables_data.sql
        printf 'create database ledger;\ncreate table ledger.entries (amount int);\n'
      } | /usr/sbin/mariadbd --defaults-file=/settings/my.cnf --bootstrap --datadir=/var/lib/mysql/new
      mv new data
    fi
    quoted=$(printf %s "$MARIADB_PASSWORD" | sed "s/['\\]/&&/g")
    printf "create or replace user ledger identified by '%s';\ngrant all on ledger.* to ledger;\n" "$quoted" >/tmp/user.sql
    exec /usr/sbin/mariadbd --defaults-file=/settings/my.cnf --init-file=/tmp/user.sql
  my.cnf: |
    [mariadbd]
    datadir = /var/lib/mysql/data
    socket = /tmp/mariadb.sock
    pid-file = /tmp/mariadb.pid
    tmpdir = /tmp
    skip-name-resolve
    max-connections = 20
    performance-schema = OFF
    innodb-buffer-pool-size = 16M
    innodb-log-file-size = 8M
    innodb-use-native-aio = OFF
    key-buffer-size = 1M
    aria-pagecache-buffer-size = 4M
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: database
  namespace: ledger
  labels: {app.kubernetes.io/name: database}
  annotations: {reloader.stakater.com/auto: "true"}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: database}}
  template:
    metadata: {labels: {app.kubernetes.io/name: database}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsUser: 999, runAsGroup: 999, runAsNonRoot: true}
      containers:
        - name: mariadb
          image: ${image_mariadb}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -eu, /settings/start]
          env:
            - {name: MARIADB_USER, value: ledger}
            - name: MARIADB_PASSWORD
              valueFrom: {secretKeyRef: {name: database, key: password}}
          ports: [{name: mysql, containerPort: 3306}]
          startupProbe: {tcpSocket: {port: mysql}, periodSeconds: 2, failureThreshold: 90}
          resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {memory: 512Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/mysql}
            - {name: settings, mountPath: /settings, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: database}
        - name: settings
          configMap: {name: database}
        - name: tmp
          emptyDir: {medium: Memory}
