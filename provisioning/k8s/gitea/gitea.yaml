apiVersion: v1
kind: ConfigMap
metadata: {name: public-roots, namespace: gitea}
data:
  ca-certificates.crt: ${public_roots}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: gitea, namespace: gitea}
data:
  app.ini: |
    APP_NAME = Gitea
    RUN_USER = git
    RUN_MODE = prod
    WORK_PATH = /data

    [server]
    DOMAIN = ${gitea_host}
    ROOT_URL = https://${gitea_host}/
    HTTP_PORT = 3000
    DISABLE_SSH = true
    OFFLINE_MODE = true

    [database]
    DB_TYPE = sqlite3
    PATH = /data/gitea.db
    SQLITE_JOURNAL_MODE = WAL

    [security]
    INSTALL_LOCK = true
    SECRET_KEY_URI = file:/data/secrets/secret_key
    INTERNAL_TOKEN_URI = file:/data/secrets/internal_token

    [oauth2]
    JWT_SECRET_URI = file:/data/secrets/jwt_secret

    # Every user of the identity provider gets an account at the first login, with the provider's user name.
    [oauth2_client]
    ENABLE_AUTO_REGISTRATION = true
    USERNAME = ${gitea_username_claim}
    ACCOUNT_LINKING = login
    REGISTER_EMAIL_CONFIRM = false
    UPDATE_AVATAR = false

    # No registration without the identity provider.
    [service]
    ALLOW_ONLY_EXTERNAL_REGISTRATION = true

    # Only users may list the users.
    [service.explore]
    REQUIRE_SIGNIN_VIEW = true

    [openid]
    ENABLE_OPENID_SIGNIN = false
    ENABLE_OPENID_SIGNUP = false

    [session]
    COOKIE_SECURE = true

    [lfs]
    LFS_START_SERVER = false

    [repository]
    ROOT = /data/git
    SCRIPT_TYPE = sh

    [indexer]
    ISSUE_INDEXER_TYPE = db

    [actions]
    ENABLED = false

    [log]
    MODE = console
    LEVEL = info

    [cron.update_checker]
    ENABLED = false

  configure.sh: |
    # Configures Gitea by its own commands before it starts: the administrator, and the authentication source.
    # Both secrets are command line arguments, the only way that Gitea accepts, as in the chart's `configure-gitea`: they are
    # visible inside this container until it ends.
    umask 077
    gitea() { /usr/bin/gitea --config /etc/gitea/app.ini "$@"; }

    mkdir -p /data/secrets
    for name in secret_key internal_token jwt_secret; do
      [ -s "/data/secrets/$name" ] && continue
      # 32 bytes in base64url, the form of a JWT secret. Each `gitea generate secret` would take seconds to start.
      head -c 32 /dev/urandom | base64 | tr '+/' '-_' | tr -d '=\n' >"/data/secrets/$name.new"
      mv "/data/secrets/$name.new" "/data/secrets/$name"
    done
    gitea migrate

    # A failed listing must not count as an empty one.
    administrators=$(gitea admin user list --admin)
    if echo "$administrators" | awk -v name="$ADMIN_USERNAME" '$2 == name { found = 1 } END { exit !found }'; then
      gitea admin user change-password --must-change-password=false --username "$ADMIN_USERNAME" --password "$ADMIN_PASSWORD"
    else
      gitea admin user create --admin --must-change-password=false --email "$ADMIN_USERNAME@${gitea_host}" \
        --username "$ADMIN_USERNAME" --password "$ADMIN_PASSWORD"
    fi

    sources=$(gitea admin auth list --vertical-bars)
    known=$(echo "$sources" | awk -F'|' '{ gsub(/[ \t]/, "", $2) } $2 == "${gitea_provider}" { print $1 + 0 }')
    if [ -n "$known" ]; then
      set -- update-oauth --id "$known" "$@"
    else
      set -- add-oauth "$@"
    fi
    set -- "$@" --name "${gitea_provider}" --provider openidConnect --key "$OAUTH_KEY" --secret "$OAUTH_SECRET" \
      --auto-discover-url "${gitea_issuer}/.well-known/openid-configuration" \
      --scopes "${gitea_scopes}" \
      --group-claim-name groups --admin-group "${gitea_admin_group}" --skip-local-2fa
    # Gitea reads the provider's discovery document, and rejects a source that does not answer.
    tries=0
    until gitea admin auth "$@"; do
      tries=$((tries + 1))
      [ "$tries" -lt 30 ]
      sleep 2
    done
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: gitea, namespace: gitea}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: gitea-http, namespace: gitea, labels: {app.kubernetes.io/name: gitea}}
spec:
  selector: {app.kubernetes.io/name: gitea}
  ports: [{name: http, port: 3000, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitea
  namespace: gitea
  labels: {app.kubernetes.io/name: gitea}
  # Only the init container reads the client secret, so a new one needs a restart.
  annotations: {reloader.stakater.com/auto: "true"}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: gitea}}
  template:
    metadata:
      labels: {app: gitea, app.kubernetes.io/name: gitea}
      annotations: {checksum/configuration: "${gitea_checksum}-${roots_checksum}"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
      initContainers:
        - name: configure-gitea
          image: ${image_gitea}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -eu, /etc/gitea/configure.sh]
          env:
            - &home {name: HOME, value: /data/home}
            - &folder {name: GITEA_WORK_DIR, value: /data}
            - &trust {name: SSL_CERT_FILE, value: /etc/public-roots/ca-certificates.crt}
            - name: ADMIN_USERNAME
              valueFrom: {secretKeyRef: {name: gitea-admin-password, key: username}}
            - name: ADMIN_PASSWORD
              valueFrom: {secretKeyRef: {name: gitea-admin-password, key: password}}
            - name: OAUTH_KEY
              valueFrom: {secretKeyRef: {name: gitea-oauth-client-secret, key: key}}
            - name: OAUTH_SECRET
              valueFrom: {secretKeyRef: {name: gitea-oauth-client-secret, key: secret}}
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: &mounts
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/gitea, readOnly: true}
            - {name: roots, mountPath: /etc/public-roots, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: gitea
          image: ${image_gitea}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/gitea, --config, /etc/gitea/app.ini, web]
          env: [*home, *folder, *trust]
          ports: [{name: http, containerPort: 3000}]
          readinessProbe: {httpGet: {path: /api/healthz, port: http}, periodSeconds: 2, timeoutSeconds: 5}
          resources: {requests: {cpu: 20m, memory: 128Mi}, limits: {memory: 768Mi}}
          securityContext: *confined
          volumeMounts: *mounts
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: gitea}
        - name: config
          configMap: {name: gitea}
        - name: roots
          configMap: {name: public-roots}
        - name: tmp
          emptyDir: {}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: gitea
  namespace: gitea
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${gitea_host}"], secretName: gitea-tls}]
  rules:
    - host: ${gitea_host}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: gitea-http, port: {name: http}}}}
