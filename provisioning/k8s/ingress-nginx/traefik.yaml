apiVersion: v1
kind: Namespace
metadata: {name: ingress-system}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: ingress-nginx, namespace: ingress-system}
---
# The permissions that Traefik's documentation lists for its ingress-nginx provider.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ingress-nginx}
rules:
  - {apiGroups: [""], resources: [services, secrets, configmaps, namespaces], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ingress-nginx}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ingress-nginx}
subjects:
  - {kind: ServiceAccount, name: ingress-nginx, namespace: ingress-system}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: ${ingress_class}
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
spec: {controller: k8s.io/ingress-nginx}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ingress-nginx-controller, namespace: ingress-system}
spec:
  minAvailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: ingress-nginx}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ingress-nginx-controller
  namespace: ingress-system
  labels: {app.kubernetes.io/name: ingress-nginx}
spec:
  replicas: ${ingress_replicas}
  selector: {matchLabels: {app.kubernetes.io/name: ingress-nginx}}
  # There may be no third node for an additional pod, see the spread below.
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  template:
    metadata: {labels: {app.kubernetes.io/name: ingress-nginx}}
    spec:
      serviceAccountName: ingress-nginx
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: ingress-nginx}}
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532}
      containers:
        - name: controller
          image: ${image_traefik}
          imagePullPolicy: IfNotPresent
          args:
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --log.level=INFO
            - --log.nocolor=true
            - --accesslog=true
            - --accesslog.format=json
            - --ping=true
            - --entrypoints.traefik.address=:8080
            - --entrypoints.web.address=:8000
            - --entrypoints.websecure.address=:8443
            # By default a whole upload must arrive within 60 s. ingress-nginx limits only the pause between two reads.
            - --entrypoints.websecure.transport.respondingtimeouts.readtimeout=600s
            # After SIGTERM it is not ready, but serves until no client is sent to it any more.
            - --entrypoints.web.transport.lifecycle.requestacceptgracetimeout=5s
            - --entrypoints.web.transport.lifecycle.gracetimeout=10s
            - --entrypoints.websecure.transport.lifecycle.requestacceptgracetimeout=5s
            - --entrypoints.websecure.transport.lifecycle.gracetimeout=10s
            - --providers.providersthrottleduration=500ms
            - --providers.kubernetesingressnginx=true
            # Or it would translate all Ingresses again for each change of any ConfigMap, Secret or endpoint.
            - --providers.kubernetesingressnginx.throttleduration=500ms
            - --providers.kubernetesingressnginx.ingressclass=${ingress_class}
            - --providers.kubernetesingressnginx.controllerclass=k8s.io/ingress-nginx
            - --providers.kubernetesingressnginx.httpentrypoint=web
            - --providers.kubernetesingressnginx.httpsentrypoint=websecure
            # No retries: Traefik ends the possibility of a retry in another thread, after it has written the request. If the
            # response is faster, its header and first bytes are lost.
            - --providers.kubernetesingressnginx.proxynextupstreamtries=1
            # Traefik's 60 s for a response run from when the connection became idle. With the default of 60 s here, a
            # request may get only the last moment of them, and a 504.
            - --providers.kubernetesingressnginx.upstreamkeepalivetimeout=15
            - --providers.kubernetesingressnginx.publishservice=ingress-system/ingress-nginx-controller
          ports:
            - {containerPort: 8000, name: http, protocol: TCP}
            - {containerPort: 8443, name: https, protocol: TCP}
            - {containerPort: 8080, name: ping, protocol: TCP}
          # It answers before it has read the Ingresses, with 404 during the first two seconds.
          readinessProbe: {httpGet: {path: /ping, port: ping}, initialDelaySeconds: 2, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 2}
          livenessProbe: {httpGet: {path: /ping, port: ping}, initialDelaySeconds: 30, timeoutSeconds: 10, failureThreshold: 5}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 512Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: v1
kind: Service
metadata:
  name: ingress-nginx-controller
  namespace: ingress-system
  labels: {app.kubernetes.io/name: ingress-nginx}
  annotations: {metallb.io/loadBalancerIPs: "${ingress_vip}"}
spec:
  type: LoadBalancer
  # Not Local: traffic from the tailnet may enter at any node, also one without a pod of the controller, and Local would
  # drop it there. The client's address is lost anyway, since the VPS forwards connections, not packets.
  externalTrafficPolicy: Cluster
  selector: {app.kubernetes.io/name: ingress-nginx}
  ports:
    - {name: http, port: 80, targetPort: http, protocol: TCP}
    - {name: https, port: 443, targetPort: https, protocol: TCP}
