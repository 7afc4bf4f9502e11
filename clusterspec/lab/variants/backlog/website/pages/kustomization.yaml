apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: website
resources: [server.yaml]
# The ConfigMap's name has a hash of the pages, so a commit replaces the pod.
configMapGenerator: [{name: pages, files: [index.html]}]
