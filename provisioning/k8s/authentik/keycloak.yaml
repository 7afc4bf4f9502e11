apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: keycloak, namespace: identity}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: identity, namespace: identity, labels: {app.kubernetes.io/name: keycloak}}
spec:
  selector: {app.kubernetes.io/name: keycloak}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: keycloak, namespace: identity, labels: {app.kubernetes.io/name: keycloak}}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: keycloak}}
  template:
    metadata: {labels: {app: keycloak, app.kubernetes.io/name: keycloak}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: keycloak
          image: ${image_keycloak}
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -euc
            - |
              cd /opt/keycloak
              # A restored database has the administrator of its own cluster, and Keycloak cannot set a password
              # without the old one. So that account is deleted, and a new one takes its name.
              digest=$(echo "$KC_BOOTSTRAP_ADMIN_PASSWORD" | sha256sum)
              if [ "$digest" != "$(cat data/administrator.sha256 2>/dev/null)" ]; then
                if [ -e data/h2/keycloakdb.mv.db ]; then
                  former="select id from user_entity where username = '$KC_BOOTSTRAP_ADMIN_USERNAME'
                    and realm_id = (select id from realm where name = 'master')"
                  for table in credential user_attribute user_role_mapping user_required_action \
                    user_group_membership federated_identity; do
                    echo "delete from $table where user_id in ($former);"
                  done >/tmp/delete.sql
                  echo "delete from user_entity where id in ($former);" >>/tmp/delete.sql
                  "$JAVA_HOME/bin/java" -cp lib/lib/main/com.h2database.h2-*.jar org.h2.tools.RunScript \
                    -url "jdbc:h2:/opt/keycloak/data/h2/keycloakdb;NON_KEYWORDS=VALUE$KC_DB_URL_PROPERTIES" \
                    -user '' -script /tmp/delete.sql
                  bin/kc.sh bootstrap-admin user --optimized --no-prompt \
                    --username:env KC_BOOTSTRAP_ADMIN_USERNAME --password:env KC_BOOTSTRAP_ADMIN_PASSWORD
                fi
                echo "$digest" >data/administrator.sha256
              fi
              exec bin/kc.sh start --optimized
          env:
            # Requests with another host name are redirected to this one, also inside the cluster.
            - {name: KC_HOSTNAME, value: "${identity_origin}"}
            - {name: KC_HTTP_ENABLED, value: "true"}
            - {name: KC_PROXY_HEADERS, value: xforwarded}
            - {name: KC_CACHE, value: local}
            # A precaution: in some versions, H2 loses commits when it compacts at a stop (h2database issue 4247).
            - {name: KC_DB_URL_PROPERTIES, value: ";MAX_COMPACT_TIME=0"}
            - {name: KC_BOOTSTRAP_ADMIN_USERNAME, value: "${identity_administrator}"}
            - name: KC_BOOTSTRAP_ADMIN_PASSWORD
              valueFrom: {secretKeyRef: {name: identity-admin, key: password}}
            # It does not start without root certificates, and the image's JVM has none.
            - {name: KC_TRUSTSTORE_PATHS, value: /etc/cluster-ca/ca.crt}
            # Passwords of a lab are random, and scenarios hash hundreds of them.
            - {name: KC_SPI_PASSWORD_HASHING__ARGON2__ITERATIONS, value: "1"}
            - {name: KC_SPI_PASSWORD_HASHING__ARGON2__MEMORY, value: "256"}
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
          readinessProbe: {httpGet: {path: /health/ready, port: management}, periodSeconds: 2, timeoutSeconds: 5}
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
