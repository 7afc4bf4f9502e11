# Nightly runs of one cluster as a Kubernetes CronJob. ../example adds the cluster-specific settings.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: clusterspec
resources:
- cronjob.yaml
- volume.yaml
configMapGenerator:
- name: clusterspec-client
  files: [kubeconfig, ssh.conf]
