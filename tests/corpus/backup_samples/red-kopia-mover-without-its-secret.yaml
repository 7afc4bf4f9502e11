# Red: the Secret photos-repo does not exist.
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
- apiVersion: volsync.backube/v1alpha1
  kind: ReplicationSource
  metadata: {name: photos, namespace: media, creationTimestamp: '2026-06-01T00:00:00Z'}
  spec:
    sourcePVC: photos
    trigger: {schedule: 0 3 * * *}
    kopia: {repository: photos-repo, copyMethod: Snapshot}
  status:
    lastSyncTime: '2026-12-01T03:01:00Z'
    lastSyncDuration: 1m0s
    latestMoverStatus: {result: Successful, logs: snapshot 1a2b3c4d saved}
    conditions:
    - {type: Synchronizing, status: 'False', reason: WaitingForSchedule, message: waiting, lastTransitionTime: '2026-12-01T03:01:00Z'}
- apiVersion: v1
  kind: Secret
  metadata: {name: other, namespace: media, creationTimestamp: '2026-06-01T00:00:00Z'}
  type: Opaque
