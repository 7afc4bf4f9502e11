apiVersion: v1
kind: ServiceAccount
metadata: {name: instance, namespace: vault}
---
# Vault verifies service account tokens at the API.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: vault-auth-delegator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: system:auth-delegator}
subjects:
  - {kind: ServiceAccount, name: instance, namespace: vault}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: instance, namespace: vault}
data:
  vault.hcl: |
    ui = true
    cluster_name = "instance"
    api_addr = "https://instance.vault.svc.cluster.local:8200"
    # Each server sets its own address (cluster_addr) and name (node_id) in its environment.
    # A standby forwards requests to the active server, as Vault's do, instead of answering from its own data, which may lack
    # a new mount or role for half a minute.
    disable_standby_reads = true
    storage "raft" {
      path = "/vault/file"
      autopilot_reconcile_interval = "1s"
      autopilot_update_interval = "1s"
    }
    listener "tcp" {
      address = "0.0.0.0:8200"
      cluster_address = "0.0.0.0:8201"
      tls_cert_file = "/vault/tls/server.crt"
      tls_key_file = "/vault/tls/server.key"
      tls_client_ca_file = "/vault/tls/ca.crt"
    }
    # A restarted server unseals itself with the key from a Secret of the cluster.
    seal "static" {
      current_key_id = "instance-1"
      current_key = "file:///vault/seal/unseal-key"
    }
---
apiVersion: v1
kind: Service
metadata: {name: instance, namespace: vault, labels: {app.kubernetes.io/name: vault}}
spec:
  selector: {app.kubernetes.io/name: vault}
  ports: [{name: https, port: 8200, targetPort: api}]
---
apiVersion: v1
kind: Service
metadata: {name: instance-0, namespace: vault, labels: {app.kubernetes.io/name: vault}}
spec:
  # Also for unready pods: the other servers must reach a sealed one, and scenarios must observe it.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: instance-0}
  ports:
    - {name: https, port: 8200, targetPort: api}
    - {name: cluster, port: 8201, targetPort: cluster}
---
apiVersion: v1
kind: Service
metadata: {name: instance-1, namespace: vault, labels: {app.kubernetes.io/name: vault}}
spec:
  # Also for unready pods: the other servers must reach a sealed one, and scenarios must observe it.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: instance-1}
  ports:
    - {name: https, port: 8200, targetPort: api}
    - {name: cluster, port: 8201, targetPort: cluster}
---
apiVersion: v1
kind: Service
metadata: {name: instance-2, namespace: vault, labels: {app.kubernetes.io/name: vault}}
spec:
  # Also for unready pods: the other servers must reach a sealed one, and scenarios must observe it.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: instance-2}
  ports:
    - {name: https, port: 8200, targetPort: api}
    - {name: cluster, port: 8201, targetPort: cluster}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: instance, namespace: vault}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: vault}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: instance, namespace: vault, labels: {app.kubernetes.io/name: vault}}
spec:
  serviceName: instance
  replicas: 3
  # In parallel: each becomes ready only when all have joined.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app.kubernetes.io/name: vault}}
  template:
    metadata:
      labels: {app: vault, app.kubernetes.io/name: vault}
      annotations: {checksum/configuration: "${vault_checksum}"}
    spec:
      serviceAccountName: instance
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/name: vault}}
      # With two workers, two of three would share one, and fail with it.
      tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: vault
          image: ${image_openbao}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/bao, server, -config=/vault/config/vault.hcl]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: BAO_RAFT_NODE_ID, value: $(POD_NAME)}
            - {name: BAO_CLUSTER_ADDR, value: "https://$(POD_NAME).vault.svc.cluster.local:8201"}
            # For `bao` in a shell in the container.
            - {name: BAO_ADDR, value: "https://127.0.0.1:8200"}
            - {name: BAO_CACERT, value: /vault/tls/ca.crt}
          ports:
            - {name: api, containerPort: 8200}
            - {name: cluster, containerPort: 8201}
          # Ready: a member of the cluster and unsealed. There is no liveness probe for it: a server may be sealed on purpose.
          readinessProbe:
            httpGet: {scheme: HTTPS, path: "/v1/sys/health?standbyok=true&perfstandbyok=true", port: api}
            periodSeconds: 2
            timeoutSeconds: 5
          resources: {requests: {cpu: 20m, memory: 96Mi}, limits: {memory: 512Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: vault-raft, mountPath: /vault/file}
            - {name: config, mountPath: /vault/config, readOnly: true}
            - {name: tls, mountPath: /vault/tls, readOnly: true}
            - {name: seal, mountPath: /vault/seal, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: instance}
        - name: tls
          secret:
            secretName: vault-internal-tls
            defaultMode: 0440
            items:
              - {key: tls.crt, path: server.crt}
              - {key: tls.key, path: server.key}
              - {key: ca.crt, path: ca.crt}
        - name: seal
          secret:
            secretName: instance-unseal-keys
            defaultMode: 0440
            # Only this key, not the root token in the same Secret.
            items: [{key: unseal-key, path: unseal-key}]
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: vault-raft}
      spec:
        storageClassName: ${storage_class}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
