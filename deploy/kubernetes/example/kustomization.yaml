# Copy this folder, put these files beside this one, and fill in the name of your image. docs/nightly.md explains it.
#   cluster.toml  the inventory      cluster.pins  its pins      known_hosts  the ssh keys of its vantage points
#   cluster.settings.json  clusterspec drift --accept --inventory=cluster.toml; add it to the files below
#   rights.yaml   clusterspec report rights --inventory=cluster.toml --profile=conformance > rights.yaml
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../base
- rights.yaml
# Review and enable this file, or add --profile=smoke to the CronJob. Otherwise every nightly result is unknown.
# - wide-rights.yaml
# Enable these lines to serve the reports through the Service clusterspec-pages.
# components:
# - ../pages
configMapGenerator:
- name: clusterspec-inventory
  namespace: clusterspec
  files: [cluster.toml, cluster.pins, known_hosts]
images:
- {name: clusterspec, newName: registry.example.org/clusterspec, newTag: latest}
