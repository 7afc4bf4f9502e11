# The music waits for these PVCs, so they must be bound without a pod.
apiVersion: v1
kind: Namespace
metadata: {name: music}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: replicated}
provisioner: rook-ceph.rbd.csi.ceph.com
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: index, namespace: music}
spec: {storageClassName: replicated, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: songs}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], storageClassName: "", nfs: {server: nas.home.example, path: /songs}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: songs, namespace: music}
spec: {storageClassName: "", volumeName: songs, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
