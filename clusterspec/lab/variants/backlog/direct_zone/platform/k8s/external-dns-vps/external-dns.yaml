# A further external-dns, which writes to the VPS' name server.
apiVersion: v1
kind: ServiceAccount
metadata: {name: external-dns-vps, namespace: external-dns}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: external-dns-vps}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: external-dns}
subjects: [{kind: ServiceAccount, name: external-dns-vps, namespace: external-dns}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns-vps, namespace: external-dns}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: external-dns-vps}}
  template:
    metadata: {labels: {app: external-dns-vps}}
    spec:
      serviceAccountName: external-dns-vps
      terminationGracePeriodSeconds: 5
      # Only these nodes are in the tailnet.
      nodeSelector: {node-role.kubernetes.io/control-plane: ""}
      tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: external-dns
          image: ${image_external_dns}
          imagePullPolicy: IfNotPresent
          args:
            - --source=ingress
            - --provider=pdns
            - --pdns-server=${vps_api}
            - --domain-filter=${direct_zone}
            - --txt-owner-id=external-dns-vps
            - --policy=sync
            - --interval=10s
            - --default-targets=${vps_address}
            - --force-default-targets
          env:
            - name: EXTERNAL_DNS_PDNS_API_KEY
              valueFrom: {secretKeyRef: {name: external-dns-vps, key: api-key}}
          readinessProbe: {httpGet: {path: /healthz, port: 7979}, periodSeconds: 10, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
