# What tests/products/backups/test_backups_drills.py restores. Each has a namespace and a bucket of its name.
{% macro namespace(name) %}
apiVersion: v1
kind: Namespace
metadata: {name: {{ name }}}
{% endmacro %}
{% macro claim(namespace, name, annotations={}) %}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ name }}, namespace: {{ namespace }}, annotations: {{ annotations | tojson }}}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 200Mi}}
{% endmacro %}
{% macro deployment(namespace, name, image, user, command, probe, annotations={}) %}
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ name }}, namespace: {{ namespace }}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: {{ name }}}}
  template:
    metadata:
      labels: {app: {{ name }}}
      annotations: {{ annotations | tojson }}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: {{ user }}}
      containers:
        - name: {{ name }}
          image: {{ image }}
          imagePullPolicy: IfNotPresent
          command: [sh, -c, {{ command | tojson }}]
          env: [{name: PGHOST, value: /data}]
          ports: [{containerPort: {{ probe }}}]
          readinessProbe: {tcpSocket: {port: {{ probe }}}, periodSeconds: 5}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ name }}}
{% endmacro %}
{% macro web(namespace, annotations={}) %}
{{ claim(namespace, "web") }}
---
{{ deployment(namespace, "web", busybox, 1000, "trap exit TERM; httpd -f -p 8080 -h /data & wait", 8080, annotations) }}
{% endmacro %}

{% if name == "drill-velero" %}
{{ namespace(name) }}
---
# A Restore would run these hooks, and bring back the CronJob.
{{ web(name, {
  "backup.velero.io/backup-volumes": "data",
  "post.hook.restore.velero.io/command": '["touch", "/data/hook"]',
  "init.hook.restore.velero.io/container-image": busybox,
}) }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: newsletter, namespace: {{ name }}}
spec:
  schedule: 0 0 29 2 *
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: send, image: {{ busybox }}, command: ["true"]}]
---
apiVersion: velero.io/v1
kind: BackupStorageLocation
metadata: {name: {{ name }}, namespace: velero}
spec:
  provider: aws
  objectStorage: {bucket: {{ name }}}
  config: {region: us-east-1, s3Url: "{{ url }}", s3ForcePathStyle: "true", checksumAlgorithm: ""}
---
apiVersion: velero.io/v1
kind: Schedule
metadata: {name: {{ name }}, namespace: velero}
spec:
  schedule: 0 2 * * *
  template: {includedNamespaces: [{{ name }}], storageLocation: {{ name }}}

{% elif name == "drill-k8up" %}
{{ namespace(name) }}
---
{{ web(name) }}
---
{{ claim(name, "database", {"k8up.io/backup": "false"}) }}
---
{{ deployment(
  name, "database", postgresql, 26,
  "[ -d /data/server ] || initdb --no-sync --wal-segsize=1 /data/server; exec postgres -D /data/server -h '*' -k /data -c shared_buffers=16MB",
  5432,
  {"k8up.io/backupcommand": "sh -c 'pg_dump postgres | head -n $(cat /data/lines || echo 100000)'", "k8up.io/file-extension": ".sql"},
) }}
---
# The address, the keys and the password are the operator's.
apiVersion: k8up.io/v1
kind: Schedule
metadata: {name: nightly, namespace: {{ name }}}
spec:
  backend: {s3: {bucket: {{ name }}}}
  backup: {schedule: 0 1 * * *}

{% elif name == "drill-barman" %}
{{ namespace(name) }}
---
apiVersion: v1
kind: Secret
metadata: {name: store, namespace: {{ name }}}
data: {{ keys | tojson }}
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: store, namespace: {{ name }}}
spec:
  retentionPolicy: 7d
  configuration:
    destinationPath: s3://{{ name }}/
    endpointURL: {{ url }}
    data: {immediateCheckpoint: true}
    s3Credentials:
      accessKeyId: {name: store, key: id}
      secretAccessKey: {name: store, key: key}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: {{ name }}}
spec:
  instances: 1
  imageName: {{ postgresql }}
  imagePullPolicy: IfNotPresent
  smartShutdownTimeout: 0
  storage: {size: 1Gi}
  postgresql:
    parameters: {shared_buffers: 32MB}
  plugins:
    - name: barman-cloud.cloudnative-pg.io
      isWALArchiver: true
      parameters: {barmanObjectName: store, serverName: orders-v2}
  bootstrap:
    initdb:
      database: shop
      owner: shop
      walSegmentSize: 1
      postInitApplicationSQL:
        - CREATE TABLE orders (id integer PRIMARY KEY, item text NOT NULL)
        - INSERT INTO orders VALUES (1, 'a blue teapot')
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly, namespace: {{ name }}}
spec:
  schedule: "0 0 3 * * *"
  cluster: {name: orders}
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
{% endif %}
