apiVersion: v1
kind: Service
metadata: {name: mariadb, namespace: dns-system, labels: {app.kubernetes.io/name: mariadb}}
spec:
  selector: {app.kubernetes.io/name: mariadb}
  ports: [{name: mysql, port: 3306}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: mariadb, namespace: dns-system, labels: {app.kubernetes.io/name: mariadb}}
spec:
  serviceName: mariadb
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: mariadb}}
  template:
    metadata: {labels: {app: mariadb, app.kubernetes.io/name: mariadb}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsUser: 999, runAsGroup: 999, runAsNonRoot: true}
      initContainers:
        # A new data folder appears complete or not at all; an existing one remains.
        - name: data
          image: ${image_mariadb}
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -euc
            - |
              cd /var/lib/mysql
              [ -d data ] && exit 0
              rm -rf new
              mkdir new
              {
                printf 'create database mysql;\nuse mysql;\n'
                cat /usr/share/mysql/mysql_system_tables.sql /usr/share/mysql/mysql_system_tables_data.sql
                printf 'flush privileges;\ncreate database pdns;\n'
                printf "create user pdns@'%%' identified by '%s';\n" "$MARIADB_PASSWORD"
                printf "grant all on pdns.* to pdns@'%%';\n"
              } | /usr/sbin/mariadbd --defaults-file=/etc/mysql/my.cnf --bootstrap --datadir=/var/lib/mysql/new
              mv new data
          env: &password
            - {name: MARIADB_USER, value: pdns}
            - name: MARIADB_PASSWORD
              valueFrom: {secretKeyRef: {name: mariadb, key: MARIADB_PASSWORD}}
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: &mounts
            - {name: data, mountPath: /var/lib/mysql}
            - {name: config, mountPath: /etc/mysql, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: mariadb
          image: ${image_mariadb}
          imagePullPolicy: IfNotPresent
          command: [/usr/sbin/mariadbd, --defaults-file=/etc/mysql/my.cnf]
          env: *password
          ports: [{name: mysql, containerPort: 3306}]
          # As PowerDNS connects: by TCP, with the password, to the database.
          readinessProbe:
            exec:
              command:
                - /bin/sh
                - -c
                - MYSQL_PWD=$MARIADB_PASSWORD mariadb --no-defaults -h127.0.0.1 -updns -e 'select 1' pdns
            periodSeconds: 3
            timeoutSeconds: 10
          resources: {requests: {cpu: 20m, memory: 96Mi}, limits: {memory: 512Mi}}
          securityContext: *confined
          volumeMounts: *mounts
      volumes:
        - name: config
          configMap: {name: mariadb}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        storageClassName: ${storage_class}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 2Gi}}
