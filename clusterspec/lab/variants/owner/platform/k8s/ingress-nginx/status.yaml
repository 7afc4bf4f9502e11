apiVersion: apps/v1
kind: Deployment
metadata: {name: ingress-status, namespace: ingress-system, labels: {app.kubernetes.io/name: ingress-status}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: ingress-status}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ingress-status}
    spec:
      serviceAccountName: ingress-nginx
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: stand-in
          # Any image with Python.
          image: ${image_synapse}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3.11, -B, /program/status.py, "${ingress_class}", "${ingress_vip}"]
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: program, mountPath: /program, readOnly: true}]
      volumes:
        - name: program
          configMap: {name: ingress-status}
