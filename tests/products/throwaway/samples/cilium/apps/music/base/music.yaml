apiVersion: apps/v1
kind: Deployment
metadata: {name: music}
spec:
  selector: {matchLabels: {app: music}}
  template:
    metadata: {labels: {app: music}}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      containers:
        - name: app
          image: clusterspec.lab/busybox:1.35.0
          command: [sh, -ec, "touch /index/db; echo Now playing >/songs/index.html; exec httpd -f -p 8080 -h /songs"]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
          resources: {limits: {memory: 900Gi, gpu.intel.com/i915: 1}}
          volumeMounts: [{name: index, mountPath: /index}, {name: songs, mountPath: /songs}]
      volumes:
        - {name: index, persistentVolumeClaim: {claimName: index}}
        - {name: songs, persistentVolumeClaim: {claimName: songs}}
---
apiVersion: v1
kind: Service
metadata: {name: music}
spec: {selector: {app: music}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: music}
spec:
  parentRefs: [{name: main, namespace: edge}]
  hostnames: [music.home.example]
  rules: [{backendRefs: [{name: music, port: 80}]}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: radio}
spec:
  ingressClassName: cilium
  rules:
    - host: radio.home.example
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: music, port: {number: 80}}}}]
