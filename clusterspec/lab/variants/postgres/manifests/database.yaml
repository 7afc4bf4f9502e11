apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: {{ name }}, namespace: {{ store.NAMESPACE }}}
spec:
  instances: {{ instances }}
  imageName: {{ images["postgresql"] }}
  imagePullPolicy: IfNotPresent
  storage: {size: 1Gi}
  resources: {requests: {cpu: 50m, memory: 128Mi}}
  postgresql:
    parameters: {shared_buffers: 32MB}
  bootstrap:
    initdb:
      database: shop
      owner: shop
      # In MiB; each archived segment has this size, however little it holds.
      walSegmentSize: 1
      postInitApplicationSQL:
        - CREATE TABLE orders (id integer PRIMARY KEY, item text NOT NULL)
        - INSERT INTO orders VALUES (1, 'a blue teapot')
{% include "database_backup.yaml" %}
