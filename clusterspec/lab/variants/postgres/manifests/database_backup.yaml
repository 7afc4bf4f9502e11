  backup:
    retentionPolicy: 7d
    barmanObjectStore:
      destinationPath: s3://{{ store.BUCKET }}/
      endpointURL: {{ store.URL }}
      data: {immediateCheckpoint: true}
      s3Credentials:
        accessKeyId: {name: {{ store.SECRET }}, key: id}
        secretAccessKey: {name: {{ store.SECRET }}, key: key}
