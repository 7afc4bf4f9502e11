apiVersion: v1
kind: Namespace
metadata: {name: accounts}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: keycloak, namespace: accounts}
spec:
  storageClassName: local-disk
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: keycloak, namespace: accounts, labels: {app.kubernetes.io/name: keycloak}}
spec:
  selector: {app.kubernetes.io/name: keycloak}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: keycloak, namespace: accounts, labels: {app.kubernetes.io/name: keycloak}}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: keycloak}}
  template:
    metadata: {labels: {app.kubernetes.io/name: keycloak}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: keycloak
          image: ${image_keycloak}
          imagePullPolicy: IfNotPresent
          command: [/opt/keycloak/bin/kc.sh, start, --optimized]
          env:
            # Requests with another host name are redirected to this one, also inside the cluster.
            - {name: KC_HOSTNAME, value: "https://id.orchard.example.net"}
            - {name: KC_HTTP_ENABLED, value: "true"}
            - {name: KC_PROXY_HEADERS, value: xforwarded}
            - {name: KC_CACHE, value: local}
            - {name: KC_BOOTSTRAP_ADMIN_USERNAME, value: keeper}
            - name: KC_BOOTSTRAP_ADMIN_PASSWORD
              valueFrom: {secretKeyRef: {name: keeper, key: password}}
            # It does not start without root certificates, and the image's JVM has none.
            - {name: KC_TRUSTSTORE_PATHS, value: /etc/cluster-ca/ca.crt}
            # JVM options for a fast start and little memory.
            - {name: JAVA_OPTS_GC, value: "-XX:+UseSerialGC"}
            - {name: JAVA_OPTS_KC_HEAP, value: "-Xms64m -Xmx384m"}
            # All classes are from an archive with a pinned hash; they need no verification.
            - name: JAVA_OPTS_APPEND
              value: >-
                -XX:TieredStopAtLevel=1 -XX:+UseTransparentHugePages
                -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
          ports:
            - {name: http, containerPort: 8080}
            - {name: management, containerPort: 9000}
          readinessProbe: {httpGet: {path: /health/ready, port: management}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 100m, memory: 448Mi}, limits: {memory: 1Gi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /opt/keycloak/data}
            - {name: tmp, mountPath: /tmp}
            - {name: trust, mountPath: /etc/cluster-ca, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: keycloak}
        - name: trust
          configMap: {name: kube-root-ca.crt}
        - name: tmp
          emptyDir: {}
