# A ReadWriteOnce volume is attached to one node, so all of its pods must run there. Each of them matches its own
# affinity, which lets the first one start anywhere: a nightly run does not depend on the web server.
apiVersion: batch/v1
kind: CronJob
metadata: {name: clusterspec-nightly, namespace: clusterspec}
spec:
  jobTemplate:
    spec:
      template:
        metadata:
          labels: {clusterspec/volume: clusterspec-nightly}
        spec:
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {clusterspec/volume: clusterspec-nightly}}
