apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [mariadb.yaml, powerdns.yaml]
configMapGenerator:
  # A changed file has another name, and so replaces the pod.
  - {name: mariadb, namespace: dns-system, files: [my.cnf]}
  - {name: powerdns, namespace: dns-system, files: [pdns.conf]}
