# The base with your own features and steps. Add your files to these ConfigMaps with `behavior: merge`, as
# docs/nightly.md explains. They are volumes, so a pod can only read them from its own namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: clusterspec
resources:
- ../base
patches:
- path: mounts.yaml
configMapGenerator:
- name: clusterspec-inventory
  # Without a conftest.py the features would be ignored. Your own file replaces this one.
  literals: ['conftest.py=pytest_plugins = ["clusterspec.plugin"]']
# Flux's variable substitution would remove text such as ${name} from features and steps.
- name: clusterspec-features
  options:
    annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}
- name: clusterspec-steps
  options:
    annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}
