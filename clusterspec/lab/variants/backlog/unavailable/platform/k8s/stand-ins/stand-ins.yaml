apiVersion: apps/v1
kind: Deployment
metadata: {name: jellyfin, labels: &labels {app.kubernetes.io/name: jellyfin, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_jellyfin}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 8096}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: media}}]
---
apiVersion: v1
kind: Service
metadata: {name: jellyfin}
spec: {selector: {app.kubernetes.io/name: jellyfin}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: radarr, labels: &labels {app.kubernetes.io/name: radarr, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_radarr}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 7878}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: media}}]
---
apiVersion: v1
kind: Service
metadata: {name: radarr}
spec: {selector: {app.kubernetes.io/name: radarr}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sonarr, labels: &labels {app.kubernetes.io/name: sonarr, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_sonarr}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 8989}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: media}}]
---
apiVersion: v1
kind: Service
metadata: {name: sonarr}
spec: {selector: {app.kubernetes.io/name: sonarr}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: prowlarr}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 16Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prowlarr, labels: &labels {app.kubernetes.io/name: prowlarr, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_prowlarr}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 9696}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: prowlarr}}]
---
apiVersion: v1
kind: Service
metadata: {name: prowlarr}
spec: {selector: {app.kubernetes.io/name: prowlarr}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: bazarr}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 16Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bazarr, labels: &labels {app.kubernetes.io/name: bazarr, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_bazarr}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 6767}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: bazarr}}]
---
apiVersion: v1
kind: Service
metadata: {name: bazarr}
spec: {selector: {app.kubernetes.io/name: bazarr}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: overseerr, labels: &labels {app.kubernetes.io/name: overseerr, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_overseerr}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 5055}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: overseerr}
spec: {selector: {app.kubernetes.io/name: overseerr}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: inventree, labels: &labels {app.kubernetes.io/name: inventree, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_inventree}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 8000}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: inventree}
spec: {selector: {app.kubernetes.io/name: inventree}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: guacamole, labels: &labels {app.kubernetes.io/name: guacamole, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_guacamole}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: guacamole}
spec: {selector: {app.kubernetes.io/name: guacamole}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: paperless-ngx, labels: &labels {app.kubernetes.io/name: paperless-ngx, app.kubernetes.io/part-of: stand-ins}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      containers:
        - name: web
          image: ${image_paperless_ngx}
          imagePullPolicy: IfNotPresent
          ports: [{name: http, containerPort: 8000}]
          resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: paperless-ngx}
spec: {selector: {app.kubernetes.io/name: paperless-ngx}, ports: [{name: http, port: 80, targetPort: http}]}
