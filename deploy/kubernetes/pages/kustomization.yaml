# Serves the reports through the Service clusterspec-pages. Add this folder to `components`: docs/nightly.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- server.yaml
patches:
# With a ReadWriteMany volume, remove this patch and the server's affinity, so that shards can use several nodes.
- path: same-node.yaml
- target: {kind: CronJob, name: clusterspec-nightly}
  patch: |
    - {op: add, path: /spec/jobTemplate/spec/template/spec/containers/0/args/-, value: --pages=/var/lib/clusterspec-nightly/pages}
