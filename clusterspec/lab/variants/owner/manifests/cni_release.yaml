{% macro metadata(namespaced=True) -%}
metadata:
  name: flannel-agent
  {{ "namespace: kube-system" if namespaced else "" }}
  labels: {app.kubernetes.io/name: flannel-agent, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: {{ release }}, meta.helm.sh/release-namespace: kube-system}
{%- endmacro -%}
apiVersion: v1
kind: ServiceAccount
{{ metadata() }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ metadata(False) }}
rules:
  - {apiGroups: [""], resources: [namespaces, pods], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ metadata(False) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: flannel-agent}
subjects:
  - {kind: ServiceAccount, name: flannel-agent, namespace: kube-system}
---
apiVersion: apps/v1
kind: DaemonSet
{{ metadata() }}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: flannel-agent}}
  template:
    metadata: {labels: {app.kubernetes.io/name: flannel-agent}}
    spec:
      serviceAccountName: flannel-agent
      hostNetwork: true
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      containers:
        - name: network-policies
          # The program comes from the node, so that the variant needs no images of its own.
          image: {{ images["busybox"] }}
          imagePullPolicy: IfNotPresent
          command:
            - /kube-network-policies
            - --hostname-override=$(NODE)
            - --metrics-bind-address=127.0.0.1:9080
            - --netfilter-bug-1766-fix=false
          env:
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}
          securityContext: {capabilities: {add: [NET_ADMIN]}}
          volumeMounts: [{name: program, mountPath: /kube-network-policies, readOnly: true}]
      volumes:
        - name: program
          hostPath: {path: /opt/clusterspec/bin/kube-network-policies}
