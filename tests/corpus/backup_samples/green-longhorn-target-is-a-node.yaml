# Expected: WHERE says that the copy is in this cluster, for the target has the address of the node n1.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: n1, creationTimestamp: '2026-06-01T00:00:00Z'}
  spec: {}
  status:
    addresses:
    - {type: InternalIP, address: 192.0.2.10}
    conditions:
    - {type: Ready, status: 'True', reason: KubeletReady, lastHeartbeatTime: '2026-12-01T12:00:00Z', lastTransitionTime: '2026-06-01T00:00:00Z'}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: photos, namespace: media, creationTimestamp: '2026-06-01T00:00:00Z', uid: uid-photos}
  spec:
    volumeName: pv-photos
    accessModes: [ReadWriteOnce]
  status:
    phase: Bound
    capacity: {storage: 50Gi}
- apiVersion: longhorn.io/v1beta2
  kind: BackupTarget
  metadata: {name: default, namespace: longhorn-system, creationTimestamp: '2026-06-01T00:00:00Z'}
  spec: {backupTargetURL: 'nfs://192.0.2.10:/srv/backups'}
  status: {available: true}
- apiVersion: longhorn.io/v1beta2
  kind: RecurringJob
  metadata: {name: nightly, namespace: longhorn-system, creationTimestamp: '2026-06-01T00:00:00Z'}
  spec:
    task: backup
    cron: 0 3 * * *
    groups: [default]
  status: {}
- apiVersion: longhorn.io/v1beta2
  kind: Volume
  metadata:
    name: pv-photos
    namespace: longhorn-system
    creationTimestamp: '2026-06-01T00:00:00Z'
    labels: {recurring-job-group.longhorn.io/default: enabled}
  spec: {numberOfReplicas: 2}
  status:
    state: attached
    robustness: healthy
    lastBackupAt: '2026-12-01T03:00:10Z'
    kubernetesStatus: {namespace: media, pvcName: photos, pvName: pv-photos}
