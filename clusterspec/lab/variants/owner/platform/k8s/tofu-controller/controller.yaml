apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: terraforms.infra.contrib.fluxcd.io}
spec:
  group: infra.contrib.fluxcd.io
  names: {kind: Terraform, plural: terraforms, shortNames: [tf]}
  scope: Namespaced
  versions:
    - name: v1alpha2
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true, default: {observedGeneration: -1}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: tofu-controller, namespace: flux-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: tofu-controller, namespace: flux-system}
rules:
  - {apiGroups: [infra.contrib.fluxcd.io], resources: [terraforms, terraforms/status], verbs: [list, update]}
  - {apiGroups: [""], resources: [configmaps, secrets], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: tofu-controller, namespace: flux-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: tofu-controller}
subjects:
  - {kind: ServiceAccount, name: tofu-controller, namespace: flux-system}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: tofu-controller, namespace: flux-system, labels: {app.kubernetes.io/name: tofu-controller}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: tofu-controller}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: tofu-controller}
    spec:
      serviceAccountName: tofu-controller
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: stand-in
          # Any image with Python.
          image: ${image_synapse}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3.11, -B, /program/conditions.py]
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: program, mountPath: /program, readOnly: true}]
      volumes:
        - name: program
          configMap: {name: tofu-controller}
