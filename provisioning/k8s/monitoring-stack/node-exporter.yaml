apiVersion: apps/v1
kind: DaemonSet
metadata: {name: node-exporter, namespace: monitoring, labels: {app.kubernetes.io/name: node-exporter}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: node-exporter}}
  updateStrategy: {rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: node-exporter}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      hostNetwork: true
      hostPID: true
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: node-exporter
          image: ${image_node_exporter}
          imagePullPolicy: IfNotPresent
          args:
            # Not on the virtual address of the API, which the VPS can reach.
            - --web.listen-address=$(NODE_ADDRESS):9100
            - --web.disable-exporter-metrics
            - --path.rootfs=/host
            - --collector.disable-defaults
            - --collector.cpu
            - --collector.filesystem
            - --collector.loadavg
            - --collector.meminfo
            - --collector.netdev
            - --collector.time
            - --collector.uname
            - --collector.netdev.device-exclude=^(veth|lo)
            # A machine's root is an overlay, which the default leaves out.
            - --collector.filesystem.fs-types-exclude=^(cgroup2?|devpts|devtmpfs|mqueue|nsfs|proc|sysfs|tmpfs)$
            - --collector.filesystem.mount-points-exclude=^/.
          env:
            - {name: NODE_ADDRESS, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
          ports: [{containerPort: 9100, name: http}]
          resources: {requests: {cpu: 2m, memory: 12Mi}, limits: {memory: 64Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: root, mountPath: /host, readOnly: true, mountPropagation: HostToContainer}]
      volumes: [{name: root, hostPath: {path: /}}]
