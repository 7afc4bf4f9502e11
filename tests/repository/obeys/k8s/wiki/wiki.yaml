apiVersion: v1
kind: Namespace
metadata:
  name: wiki
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: pages
  namespace: wiki
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: proxmox-csi-retain
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: wiki
  namespace: wiki
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: wiki
  template:
    metadata:
      labels:
        app: wiki
    spec:
      containers:
        - name: wiki
          image: example/wiki:1.2.3
          env:
            - name: OIDC_CLIENT_SECRET
              valueFrom:
                secretKeyRef:
                  name: oidc
                  key: client_secret
      volumes:
        - name: pages
          persistentVolumeClaim:
            claimName: pages
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: wiki
  namespace: wiki
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
spec:
  tls:
    - hosts: [wiki.example.org]
      secretName: wiki-tls
  rules:
    - host: wiki.example.org
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wiki-backup
  namespace: wiki
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: restic
              image: restic/restic:0.18.0
