apiVersion: apps/v1
kind: Deployment
metadata: {name: metrics-server, namespace: kube-system, labels: {k8s-app: metrics-server}}
spec:
  replicas: 1
  strategy: {rollingUpdate: {maxUnavailable: 0}}
  selector: {matchLabels: {k8s-app: metrics-server}}
  template:
    metadata: {labels: {k8s-app: metrics-server}}
    spec:
      serviceAccountName: metrics-server
      priorityClassName: system-cluster-critical
      tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
      containers:
        - name: metrics-server
          image: ${image_metrics_server}
          imagePullPolicy: IfNotPresent
          args:
            - --secure-port=10250
            - --kubelet-preferred-address-types=InternalIP
            - --kubelet-certificate-authority=/etc/cluster/ca.crt
            - --tls-cert-file=/etc/serving/tls.crt
            - --tls-private-key-file=/etc/serving/tls.key
            - --metric-resolution=10s
            - --kubelet-request-timeout=5s
          ports: [{name: https, containerPort: 10250, protocol: TCP}]
          # Ready as soon as it has metrics, not after a fixed delay.
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            initialDelaySeconds: 2
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            timeoutSeconds: 10
          resources: {requests: {cpu: 20m, memory: 64Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            runAsUser: 1000
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: cluster, mountPath: /etc/cluster, readOnly: true}
            - {name: serving, mountPath: /etc/serving, readOnly: true}
      volumes:
        - name: cluster
          configMap: {name: kube-root-ca.crt}
        - name: serving
          secret: {secretName: metrics-server-serving}
---
apiVersion: v1
kind: Service
metadata: {name: metrics-server, namespace: kube-system, labels: {k8s-app: metrics-server}}
spec:
  selector: {k8s-app: metrics-server}
  ports: [{name: https, port: 443, targetPort: https, appProtocol: https}]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io, labels: {k8s-app: metrics-server}}
spec:
  group: metrics.k8s.io
  version: v1beta1
  service: {name: metrics-server, namespace: kube-system}
  caBundle: ${cluster_authority}
  groupPriorityMinimum: 100
  versionPriority: 100
