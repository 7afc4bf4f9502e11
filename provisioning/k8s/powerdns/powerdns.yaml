apiVersion: v1
kind: Namespace
metadata:
  name: dns-system
  # PowerDNS' pod sets a sysctl that Kubernetes considers unsafe.
  labels: {pod-security.kubernetes.io/enforce: privileged}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: powerdns, namespace: dns-system, labels: {app.kubernetes.io/name: powerdns}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: powerdns}}
  template:
    metadata:
      labels: {app: powerdns, app.kubernetes.io/name: powerdns}
      annotations:
        # Cilium's DNS proxy would cut zone transfers off. Flannel has none; the platform's annotation is kept.
        io.cilium.proxy.denylist: "53/TCP,53/UDP"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      securityContext:
        sysctls:
          # TCP MTU probing: zone transfers cross the tailnet, whose MTU is smaller, and ICMP messages may be lost.
          - {name: net.ipv4.tcp_mtu_probing, value: "1"}
      initContainers:
        - name: database
          image: ${image_powerdns}
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -euc
            - |
              umask 077
              printf 'gmysql-password=%s\napi-key=%s\n' "$MYSQL_PWD" "$PDNS_API_KEY" >/run/powerdns/credentials.conf
              ask() { mariadb --no-defaults --host=mariadb --user=pdns --batch --skip-column-names "$@" pdns; }
              until tables=$(ask --execute='show tables'); do sleep 1; done
              case "$tables" in
                # The schema's last table: if it exists, the schema is complete.
                *tsigkeys*) ;;
                *) ask --force </usr/share/pdns-backend-mysql/schema/schema.mysql.sql ;;
              esac
          env:
            - name: MYSQL_PWD
              valueFrom: {secretKeyRef: {name: mariadb, key: MARIADB_PASSWORD}}
            - name: PDNS_API_KEY
              valueFrom: {secretKeyRef: {name: powerdns-api-key, key: PDNS_API_KEY}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: credentials, mountPath: /run/powerdns}
      containers:
        - name: powerdns
          image: ${image_powerdns}
          imagePullPolicy: IfNotPresent
          command: [/usr/sbin/pdns_server, --config-dir=/etc/powerdns]
          ports:
            - {name: dns, containerPort: 53, protocol: UDP}
            - {name: dns-tcp, containerPort: 53, protocol: TCP}
            - {name: api, containerPort: 8081}
          # The API answers only if the database does.
          readinessProbe: {httpGet: {path: /, port: api}, periodSeconds: 2, timeoutSeconds: 5}
          resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 512Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
          volumeMounts:
            - {name: config, mountPath: /etc/powerdns, readOnly: true}
            - {name: credentials, mountPath: /run/powerdns, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: powerdns}
        - name: credentials
          emptyDir: {medium: Memory}
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: powerdns-dns
  namespace: dns-system
  labels: {app.kubernetes.io/name: powerdns}
  annotations: {metallb.io/loadBalancerIPs: "${dns_vip}"}
spec:
  type: LoadBalancer
  # With Local, only the node of the pod would answer queries from outside.
  externalTrafficPolicy: Cluster
  selector: {app.kubernetes.io/name: powerdns}
  ports:
    - {name: dns, port: 53, targetPort: dns, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata: {name: powerdns-api, namespace: dns-system, labels: {app.kubernetes.io/name: powerdns}}
spec:
  selector: {app.kubernetes.io/name: powerdns}
  ports: [{name: api, port: 8081, targetPort: api}]
