apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [stand-ins.yaml, ingress.yaml]
namespace: media
components: [../login-required]
# ../qbittorrent has the policy of this namespace.
patches:
  - patch: '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: login-required}, $patch: delete}'
