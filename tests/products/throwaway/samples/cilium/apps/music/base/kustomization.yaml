resources: [music.yaml]
