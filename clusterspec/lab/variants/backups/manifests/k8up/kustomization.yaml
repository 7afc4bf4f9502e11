apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
{%- for file in (lab.artifacts.manifests / "k8up").iterdir() | sort %}
  - upstream/k8up/{{ file.name }}
{%- endfor %}
  - operator.yaml
patches:
  - target: {kind: ClusterRole, name: manager-role}
    patch: |
      - {op: replace, path: /metadata/name, value: k8up-manager}
