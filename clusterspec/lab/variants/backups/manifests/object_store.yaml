apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: store, namespace: {{ store.NAMESPACE }}}
spec:
  retentionPolicy: 7d
  configuration:
    destinationPath: s3://{{ store.BUCKET }}/
    endpointURL: {{ store.URL }}
    data: {immediateCheckpoint: true}
    s3Credentials:
      accessKeyId: {name: {{ store.SECRET }}, key: id}
      secretAccessKey: {name: {{ store.SECRET }}, key: key}
