{# A Deployment that reads a Secret, annotated so that Reloader restarts it when the Secret changes. #}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ name }}
  annotations: {reloader.stakater.com/auto: "true"}
spec:
  replicas: 1
  selector: {matchLabels: {app: {{ name }}}}
  template:
    metadata: {labels: {app: {{ name }}}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      containers:
        - name: consumer
          image: {{ image }}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -c, "sleep 3600"]
          env:
            - {name: VALUE, valueFrom: {secretKeyRef: {name: {{ name }}, key: value}}}
          resources: {requests: {cpu: 10m, memory: 4Mi}}
