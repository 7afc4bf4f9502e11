apiVersion: v1
kind: ServiceAccount
metadata: {name: log-collector, namespace: monitoring}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: log-collector}
rules: [{apiGroups: [""], resources: [namespaces, nodes, pods], verbs: [get, list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: log-collector}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: log-collector}
subjects: [{kind: ServiceAccount, name: log-collector, namespace: monitoring}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: log-collector, namespace: monitoring, labels: {app.kubernetes.io/name: log-collector}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: log-collector}}
  updateStrategy: {rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: log-collector}
    spec:
      serviceAccountName: log-collector
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      tolerations: [{operator: Exists}]
      containers:
        - name: vlagent
          image: ${image_victoria_logs}
          imagePullPolicy: IfNotPresent
          command: [/vlagent]
          args:
            - -kubernetesCollector
            - -kubernetesCollector.includePodLabels=false
            - -kubernetesCollector.streamFields=kubernetes.pod_namespace,kubernetes.pod_name,kubernetes.container_name,kubernetes.pod_node_name
            - -remoteWrite.url=http://logs.monitoring.svc:9428/insert/native
            - -remoteWrite.queues=1
            # The store may start later than the collectors.
            - -remoteWrite.retryMaxTime=5s
            - -tmpDataPath=/state
            - -memory.allowedBytes=16MiB
            - -loggerLevel=WARN
          ports: [{containerPort: 9429, name: http}]
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 160Mi}}
          # As root, which owns the logs.
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: logs, mountPath: /var/log, readOnly: true}
            - {name: state, mountPath: /state}
      volumes:
        - {name: logs, hostPath: {path: /var/log}}
        # How far it has read, so that the next pod neither loses nor repeats a line.
        - {name: state, hostPath: {path: /var/lib/log-collector, type: DirectoryOrCreate}}
