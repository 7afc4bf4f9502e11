# The repository of the benchmark. Each object becomes the file FOLDER/KIND-NAME.yaml, by its label `folder`.
apiVersion: v1
kind: ConfigMap
metadata: {name: pages, labels: {folder: front}}
data: {index.html: <h1>Shop</h1>, greeting: Welcome}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {folder: front}}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: $image
          command: [httpd, -f, -p, "8080", -h, /www]
          env: [{name: GREETING, valueFrom: {configMapKeyRef: {name: pages, key: greeting}}}]
          ports: [{containerPort: 8080, name: http}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          volumeMounts: [{name: pages, mountPath: /www}]
      volumes: [{name: pages, configMap: {name: pages}}]
---
apiVersion: v1
kind: Service
metadata: {name: web, labels: {folder: front}}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  labels: {folder: front}
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: nginx
  tls: [{hosts: [$host], secretName: web-tls}]
  rules:
    - host: $host
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {name: http}}}}]
---
apiVersion: v1
kind: Secret
metadata: {name: queue, labels: {folder: back}}
stringData: {password: of-the-benchmark}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: worker, labels: {folder: back}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, labels: {folder: back}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      serviceAccountName: worker
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          image: $image
          command: [sleep, 365d]
          env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: queue, key: password}}}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: cache, labels: {folder: back}}
spec:
  clusterIP: None
  selector: {app: cache}
  ports: [{name: http, port: 8080}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache, labels: {folder: back}}
spec:
  serviceName: cache
  replicas: 1
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: cache
          image: $image
          command: [httpd, -f, -p, "8080"]
          ports: [{containerPort: 8080, name: http}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, labels: {folder: back}}
spec:
  schedule: "0 3 1 1 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: report, image: $image, command: ["true"]}]
---
# This is why the cluster is red from the start.
apiVersion: apps/v1
kind: Deployment
metadata: {name: legacy, labels: {folder: back}}
spec:
  replicas: 1
  selector: {matchLabels: {app: legacy}}
  template:
    metadata: {labels: {app: legacy}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: legacy
          image: $image
          command: [sh, -c, "echo 'fatal: the licence has expired'; exit 1"]
