apiVersion: v1
kind: ServiceAccount
metadata: {name: kube-network-policies, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kube-network-policies}
rules:
  - {apiGroups: [""], resources: [namespaces, pods], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kube-network-policies}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kube-network-policies}
subjects:
  - {kind: ServiceAccount, name: kube-network-policies, namespace: kube-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: kube-network-policies, namespace: kube-system}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: kube-network-policies}}
  template:
    metadata: {labels: {app.kubernetes.io/name: kube-network-policies}}
    spec:
      serviceAccountName: kube-network-policies
      hostNetwork: true
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      containers:
        - name: network-policies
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
