{# A folder of a GitRepository that Flux applies in this namespace. needs: the Kustomization that it depends on. #}
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: {{ name }}}
spec:
  # The applied objects belong to the scenario too.
  commonMetadata: {labels: {app.kubernetes.io/managed-by: clusterspec}}
  sourceRef: {kind: GitRepository, name: {{ source }}, namespace: {{ source_namespace | default(namespace) }}}
  path: {{ path }}
  targetNamespace: {{ namespace }}
  dependsOn: [{% if needs %}{name: {{ needs }}}{% endif %}]
{% if domain | default("") %}
  postBuild: {substitute: {domain: {{ domain }}}}
{% endif %}
  prune: true
  wait: true
  interval: {{ interval }}
  retryInterval: {{ retry | default(interval) }}
  timeout: {{ timeout }}
