# A ConfigMap key cannot contain a slash, so each folder of the suite is a separate volume.
apiVersion: batch/v1
kind: CronJob
metadata: {name: clusterspec-nightly, namespace: clusterspec}
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
          - name: night
            volumeMounts:
            - {name: inventory, mountPath: /etc/clusterspec}
            - {name: features, mountPath: /etc/clusterspec/features}
            - {name: steps, mountPath: /etc/clusterspec/steps}
          volumes:
          - name: features
            configMap: {name: clusterspec-features}
          - name: steps
            configMap: {name: clusterspec-steps}
