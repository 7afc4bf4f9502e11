apiVersion: v1
kind: Namespace
metadata: {name: syncthing}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: syncthing}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 1Gi}}
---
# The settings of the first start; Syncthing then keeps its own on the volume. It contacts no public server: so give each
# device an address, or switch discovery and relays on.
apiVersion: v1
kind: ConfigMap
metadata: {name: syncthing}
data:
  config.xml: |
    <configuration version="36">
      <gui enabled="true" tls="false"><address>0.0.0.0:8384</address></gui>
      <options>
        <listenAddress>tcp://0.0.0.0:22000</listenAddress>
        <globalAnnounceEnabled>false</globalAnnounceEnabled>
        <localAnnounceEnabled>false</localAnnounceEnabled>
        <relaysEnabled>false</relaysEnabled>
        <natEnabled>false</natEnabled>
        <crashReportingEnabled>false</crashReportingEnabled>
        <urAccepted>-1</urAccepted>
        <autoUpgradeIntervalH>0</autoUpgradeIntervalH>
      </options>
    </configuration>
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: syncthing, labels: &labels {app.kubernetes.io/name: syncthing}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
      containers:
        - name: syncthing
          image: ${image_syncthing}
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -euc
            - |
              mkdir -p /var/syncthing/config
              cp -n /first/config.xml /var/syncthing/config/
              exec syncthing serve --home=/var/syncthing/config --no-browser --no-restart --no-upgrade
          env:
            - {name: HOME, value: /var/syncthing}
            - {name: STGUIAPIKEY, valueFrom: {secretKeyRef: {name: syncthing-api, key: key}}}
          ports: [{name: http, containerPort: 8384}, {name: sync, containerPort: 22000}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 48Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/syncthing}, {name: first, mountPath: /first}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: syncthing}}
        - {name: first, configMap: {name: syncthing}}
---
apiVersion: v1
kind: Service
metadata: {name: syncthing}
spec:
  selector: {app.kubernetes.io/name: syncthing}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: syncthing
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["syncthing.${domain}"], secretName: syncthing-tls}]
  rules:
    - host: syncthing.${domain}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: syncthing, port: {name: http}}}}
