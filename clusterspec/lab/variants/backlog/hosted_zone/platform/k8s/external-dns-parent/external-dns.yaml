# A further external-dns, for the parent zone. For Route 53, its provider is `aws`.
apiVersion: v1
kind: ServiceAccount
metadata: {name: external-dns-parent, namespace: external-dns}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: external-dns-parent}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: external-dns}
subjects: [{kind: ServiceAccount, name: external-dns-parent, namespace: external-dns}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns-parent, namespace: external-dns}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: external-dns-parent}}
  template:
    metadata: {labels: {app: external-dns-parent}}
    spec:
      serviceAccountName: external-dns-parent
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: external-dns
          image: ${image_external_dns}
          imagePullPolicy: IfNotPresent
          args:
            - --source=ingress
            - --provider=pdns
            - --pdns-server=http://${parent_server}:8081
            - --domain-filter=${parent_domain}
            # Delegated zones.
            - --exclude-domains=${domain}
            - --exclude-domains=direct.${parent_domain}
            # By default, the ownership record of the zone's own name would be outside the zone.
            - --txt-prefix=%{record_type}.owner.
            - --txt-owner-id=external-dns-parent
            - --policy=sync
            - --interval=10s
            - --default-targets=${vps_address}
            - --force-default-targets
          env:
            - name: EXTERNAL_DNS_PDNS_API_KEY
              valueFrom: {secretKeyRef: {name: external-dns-parent, key: api-key}}
          readinessProbe: {httpGet: {path: /healthz, port: 7979}, periodSeconds: 10, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
