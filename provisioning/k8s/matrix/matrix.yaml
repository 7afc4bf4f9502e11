apiVersion: v1
kind: ConfigMap
metadata: {name: public-roots, namespace: matrix}
data:
  ca-certificates.crt: ${public_roots}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: synapse, namespace: matrix}
data:
  homeserver.yaml: |
    server_name: ${domain}
    public_baseurl: https://${matrix_host}/
    report_stats: false
    pid_file: /tmp/homeserver.pid
    log_config: /etc/synapse/log.yaml
    listeners:
      - {port: 8008, type: http, tls: false, x_forwarded: true, bind_addresses: ["0.0.0.0"], resources: [{names: [client]}]}
    database: {name: sqlite3, args: {database: /data/homeserver.db}}
    media_store_path: /data/media
    signing_key_path: /etc/synapse-secrets/signing/signing.key
    macaroon_secret_key_path: /etc/synapse-secrets/macaroon/secret
    registration_shared_secret_path: /etc/synapse-secrets/registration/secret
    # No federation, and no registration without the identity provider.
    trusted_key_servers: []
    federation_domain_whitelist: []
    enable_registration: false
    # Passwords of a lab are random, and each removal of an account hashes one.
    bcrypt_rounds: 4
    # All clients have the same source address, that of the VPS or of the ingress controller.
    rc_login:
      address: {per_second: 50, burst_count: 200}
      account: {per_second: 50, burst_count: 200}
      failed_attempts: {per_second: 50, burst_count: 200}
    rc_registration: {per_second: 50, burst_count: 200}
    rc_profile: {per_second: 50, burst_count: 200}
    oidc_providers:
      - idp_id: ${matrix_provider}
        idp_name: Platform
        issuer: ${matrix_issuer}
        discover: true
        client_id: ${matrix_client_id}
        client_secret_path: /etc/synapse-secrets/client/client_secret
        scopes: [openid,${matrix_scopes}]
        allow_existing_users: true
        enable_registration: true
        user_mapping_provider:
          config:
            localpart_template: "{{ user.${matrix_username_claim} }}"
            display_name_template: "{{ user.name }}"
            email_template: "{{ user.email }}"

  log.yaml: |
    version: 1
    formatters: {line: {format: "%(asctime)s %(levelname)s %(name)s: %(message)s"}}
    handlers: {console: {class: logging.StreamHandler, formatter: line}}
    root: {level: WARNING, handlers: [console]}
    disable_existing_loggers: false
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: synapse, namespace: matrix}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 20Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: synapse, namespace: matrix, labels: {app.kubernetes.io/name: synapse}}
spec:
  selector: {app.kubernetes.io/name: synapse}
  ports: [{name: http, port: 8008, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: synapse
  namespace: matrix
  labels: {app.kubernetes.io/name: synapse}
  # It reads the client secret only at start.
  annotations: {reloader.stakater.com/auto: "true"}
spec:
  replicas: 1
  # An RWO volume: the next pod can mount it only after the last one has stopped.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: synapse}}
  template:
    metadata:
      labels: {app: synapse, app.kubernetes.io/name: synapse}
      annotations: {checksum/configuration: "${matrix_checksum}-${roots_checksum}"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: synapse
          image: ${image_synapse}
          imagePullPolicy: IfNotPresent
          args: [--config-path=/etc/synapse/homeserver.yaml]
          env: [{name: SSL_CERT_FILE, value: /etc/public-roots/ca-certificates.crt}]
          ports: [{name: http, containerPort: 8008}]
          readinessProbe: {httpGet: {path: /health, port: http}, periodSeconds: 2, timeoutSeconds: 5}
          resources: {requests: {cpu: 20m, memory: 128Mi}, limits: {memory: 768Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/synapse, readOnly: true}
            - {name: roots, mountPath: /etc/public-roots, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: client, mountPath: /etc/synapse-secrets/client, readOnly: true}
            - {name: signing, mountPath: /etc/synapse-secrets/signing, readOnly: true}
            - {name: macaroon, mountPath: /etc/synapse-secrets/macaroon, readOnly: true}
            - {name: registration, mountPath: /etc/synapse-secrets/registration, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: synapse}
        - name: config
          configMap: {name: synapse}
        - name: roots
          configMap: {name: public-roots}
        - name: tmp
          emptyDir: {}
        - name: client
          secret: {secretName: matrix-oauth-client-secret, defaultMode: 0440}
        - name: signing
          secret: {secretName: synapse-signing-key, defaultMode: 0440}
        - name: macaroon
          secret: {secretName: synapse-macaroon-secret, defaultMode: 0440}
        - name: registration
          secret: {secretName: synapse-registration-secret, defaultMode: 0440}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: synapse
  namespace: matrix
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${matrix_host}"], secretName: synapse-tls}]
  rules:
    - host: ${matrix_host}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}
