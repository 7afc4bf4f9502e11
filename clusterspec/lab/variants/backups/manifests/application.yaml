apiVersion: v1
kind: Namespace
metadata: {name: {{ name }}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ name }}, namespace: {{ name }}}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 100Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ name }}, namespace: {{ name }}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: {{ name }}}}
  template:
    metadata:
      labels: {app: {{ name }}}
      annotations: {{ annotations | tojson }}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: server
          image: {{ images["busybox"] }}
          imagePullPolicy: IfNotPresent
          # Each new volume gets another marker, so only a restore can bring this one back.
          command:
            - sh
            - -c
            - test -e /data/marker || cat /proc/sys/kernel/random/uuid >/data/marker; exec httpd -f -p 8080 -h /data
          readinessProbe: {httpGet: {path: /marker, port: 8080}, periodSeconds: 5, timeoutSeconds: 10}
          resources: {requests: {cpu: 1m, memory: 8Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ name }}}
