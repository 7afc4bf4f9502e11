apiVersion: velero.io/v1
kind: BackupStorageLocation
metadata: {name: {{ name }}, namespace: {{ namespace }}}
spec:
  default: true
  provider: aws
  objectStorage: {bucket: {{ store.BUCKET }}, prefix: velero}
  config: {region: us-east-1, s3Url: "{{ store.URL }}", s3ForcePathStyle: "true", checksumAlgorithm: ""}
