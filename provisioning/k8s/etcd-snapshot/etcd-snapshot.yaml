# The volume is a folder of one control-plane node in the lab: the snapshots survive a failure of etcd, but not the loss
# of that machine. Copy them elsewhere to be safe.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: etcd-snapshots, namespace: kube-system}
spec:
  storageClassName: ${storage_class}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 2Gi}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-snapshot
  namespace: kube-system
  annotations: {clusterspec/backs-up: etcd}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app.kubernetes.io/name: etcd-snapshot}}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          # The member on the same node, as in its own health check.
          hostNetwork: true
          nodeSelector: {node-role.kubernetes.io/control-plane: ""}
          tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
          containers:
            - name: snapshot
              image: ${image_etcd}
              imagePullPolicy: IfNotPresent
              command:
                - /bin/sh
                - -euc
                - |
                  umask 077
                  cd /snapshots
                  rm -f etcd-*.new etcd-*.part
                  name=etcd-$(date -u +%Y%m%dT%H%M%SZ).db
                  etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/pki/ca.crt \
                    --cert=/pki/healthcheck-client.crt --key=/pki/healthcheck-client.key \
                    snapshot save "$name.new"
                  # A partial snapshot never has the final name.
                  mv "$name.new" "$name"
                  ls -1 etcd-*.db | sort | head -n -3 | while read -r old; do rm -f "$old"; done
              resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 256Mi}}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: snapshots, mountPath: /snapshots}
                - {name: pki, mountPath: /pki, readOnly: true}
          volumes:
            - name: snapshots
              persistentVolumeClaim: {claimName: etcd-snapshots}
            - name: pki
              hostPath: {path: /etc/kubernetes/pki/etcd, type: Directory}
