# Expected: a warning that quotes "at least 2 live replicas required". Every push has failed for 20 minutes.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: 697e9926-cde4-51c5-82ab-827ee826b314
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux, topology.kubernetes.io/region: cellar, topology.kubernetes.io/zone: pve1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: loki
    namespace: logs
    uid: 410c6a62-cc99-5b9a-bdff-cb1fb9298d26
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: loki, helm.toolkit.fluxcd.io/name: loki, helm.toolkit.fluxcd.io/namespace: logs, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: loki, meta.helm.sh/release-namespace: logs}
    generation: 1
  spec:
    replicas: 1
    serviceName: loki
    selector:
      matchLabels: {app.kubernetes.io/name: loki}
    template:
      metadata:
        labels: {app.kubernetes.io/name: loki}
      spec:
        containers:
        - name: loki
          image: grafana/loki:3.5.5
          ports:
          - {containerPort: 3100, protocol: TCP}
          volumeMounts:
          - {name: data, mountPath: /var/loki}
    volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: proxmox
        resources:
          requests: {storage: 10Gi}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1, currentReplicas: 1, updatedReplicas: 1, currentRevision: loki-wst4jb524,
    updateRevision: loki-wst4jb524}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: proxmox, uid: 62fff7c1-5ed4-5cda-860d-19ba88caf203, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: csi.proxmox.sinextra.dev
  reclaimPolicy: Retain
  volumeBindingMode: WaitForFirstConsumer
  allowVolumeExpansion: true
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data-loki-0, namespace: logs, uid: c0b0cc41-a6c2-5518-b463-732bf91b9439, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: proxmox
    resources:
      requests: {storage: 10Gi}
    volumeName: pvc-c0b0cc41-a6c2-5518-b463-732bf91b9439
  status:
    phase: Bound
    capacity: {storage: 10Gi}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-c0b0cc41-a6c2-5518-b463-732bf91b9439, uid: a627e53b-1174-5129-859a-5f6b863d5950, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    capacity: {storage: 10Gi}
    accessModes: [ReadWriteOnce]
    storageClassName: proxmox
    persistentVolumeReclaimPolicy: Retain
    csi: {driver: csi.proxmox.sinextra.dev, volumeHandle: cellar/pve1/tank/vm-9999-pvc-c0b0cc41-a6c2-5518-b463-732bf91b9439}
    claimRef: {namespace: logs, name: data-loki-0, uid: c0b0cc41-a6c2-5518-b463-732bf91b9439}
  status: {phase: Bound}
- apiVersion: v1
  kind: Pod
  metadata:
    name: loki-0
    namespace: logs
    uid: 5fba5cc9-d412-5bc0-a6bb-0361fd1308cb
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: loki, controller-revision-hash: loki-wst4jb524}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: loki, uid: 410c6a62-cc99-5b9a-bdff-cb1fb9298d26, controller: true}
  spec:
    containers:
    - name: loki
      image: grafana/loki:3.5.5
      ports:
      - {containerPort: 3100, protocol: TCP}
      volumeMounts:
      - {name: data, mountPath: /var/loki}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-loki-0}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: loki
      image: grafana/loki:3.5.5
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Service
  metadata: {name: loki, namespace: logs, uid: e9ef72b4-1057-5f4b-ab56-373b67c467e7, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.13
    selector: {app.kubernetes.io/name: loki}
    ports:
    - {name: main, port: 3100, targetPort: 3100, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: loki-wst4j
    namespace: logs
    uid: 87bd0129-5b11-508c-bbba-01a1c0031ef1
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: loki}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: loki, uid: e9ef72b4-1057-5f4b-ab56-373b67c467e7, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 3100}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: logs, name: loki-0}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: promtail
    namespace: logs
    uid: 17e031e5-e382-58cf-8a71-94d259ed957c
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: promtail}
    generation: 1
  spec:
    selector:
      matchLabels: {app.kubernetes.io/name: promtail}
    template:
      metadata:
        labels: {app.kubernetes.io/name: promtail}
      spec:
        containers:
        - name: promtail
          image: grafana/promtail:3.5.1
          readinessProbe:
            httpGet: {path: /ready, port: 3101}
            periodSeconds: 10
        tolerations:
        - {operator: Exists}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberMisscheduled: 0, numberReady: 1,
    numberAvailable: 1, numberUnavailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: promtail-p6f7q
    namespace: logs
    uid: 304e789d-e3a3-5c0e-90de-e08cc1cadbc8
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: promtail}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: promtail, uid: 17e031e5-e382-58cf-8a71-94d259ed957c, controller: true}
  spec:
    containers:
    - name: promtail
      image: grafana/promtail:3.5.1
      readinessProbe:
        httpGet: {path: /ready, port: 3101}
        periodSeconds: 10
    tolerations:
    - {operator: Exists}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: promtail
      image: grafana/promtail:3.5.1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
==== START logs for container loki of pod logs/loki-0 ====
level=warn ts=2030-03-10T11:40:15.934459395Z caller=logging.go:86 traceID=0b676f56f1242183 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 42183; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:40:35.934459395Z caller=logging.go:86 traceID=0b676f56f1242146 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 42146; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:40:55.934459395Z caller=logging.go:86 traceID=0b676f56f1242109 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 42109; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:41:15.934459395Z caller=logging.go:86 traceID=0b676f56f1242072 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 42072; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:41:35.934459395Z caller=logging.go:86 traceID=0b676f56f1242035 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 42035; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:41:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241998 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41998; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:42:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241961 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41961; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:42:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241924 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41924; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:42:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241887 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41887; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:43:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241850 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41850; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:43:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241813 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41813; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:43:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241776 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41776; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:44:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241739 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41739; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:44:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241702 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41702; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:44:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241665 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41665; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:45:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241628 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41628; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:45:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241591 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41591; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:45:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241554 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41554; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:46:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241517 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41517; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:46:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241480 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41480; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:46:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241443 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41443; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:47:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241406 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41406; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:47:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241369 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41369; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:47:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241332 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41332; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:48:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241295 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41295; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:48:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241258 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41258; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:48:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241221 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41221; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:49:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241184 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41184; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:49:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241147 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41147; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:49:55.934459395Z caller=logging.go:86 traceID=0b676f56f1241110 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41110; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:50:15.934459395Z caller=logging.go:86 traceID=0b676f56f1241073 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41073; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:50:35.934459395Z caller=logging.go:86 traceID=0b676f56f1241036 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 41036; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:50:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240999 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40999; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:51:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240962 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40962; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:51:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240925 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40925; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:51:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240888 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40888; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:52:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240851 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40851; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:52:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240814 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40814; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:52:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240777 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40777; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:53:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240740 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40740; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:53:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240703 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40703; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:53:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240666 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40666; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:54:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240629 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40629; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:54:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240592 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40592; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:54:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240555 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40555; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:55:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240518 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40518; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:55:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240481 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40481; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:55:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240444 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40444; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:56:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240407 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40407; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:56:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240370 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40370; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:56:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240333 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40333; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:57:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240296 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40296; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:57:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240259 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40259; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:57:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240222 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40222; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:58:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240185 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40185; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:58:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240148 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40148; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:58:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240111 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40111; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:59:15.934459395Z caller=logging.go:86 traceID=0b676f56f1240074 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40074; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:59:35.934459395Z caller=logging.go:86 traceID=0b676f56f1240037 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40037; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
level=warn ts=2030-03-10T11:59:55.934459395Z caller=logging.go:86 traceID=0b676f56f1240000 orgID=fake msg="POST /loki/api/v1/push (500) 1.99939ms Response: \"at least 2 live replicas required, could only find 1\\n\" ws: false; Content-Length: 40000; Content-Type: application/x-protobuf; User-Agent: promtail/3.5.1; "
==== END logs for container loki of pod logs/loki-0 ====
==== START logs for container promtail of pod logs/promtail-p6f7q ====
level=warn ts=2030-03-10T11:30:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:31:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:32:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:33:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:34:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:35:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:36:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:37:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:38:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:39:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:40:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:41:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:42:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:43:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:44:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:45:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:46:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:47:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:48:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:49:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:50:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:51:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:52:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:53:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:54:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:55:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:56:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:57:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:58:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
level=warn ts=2030-03-10T11:59:55.934459395Z caller=client.go:419 component=client host=loki.logs.svc:3100 msg="error sending batch, will retry" status=500 tenant= error="server returned HTTP status 500 Internal Server Error (500): at least 2 live replicas required, could only find 1"
==== END logs for container promtail of pod logs/promtail-p6f7q ====
