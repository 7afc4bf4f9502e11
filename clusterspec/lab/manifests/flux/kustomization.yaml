apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: flux-system
resources:
  - access.yaml
  - helm_controller_stand_in.yaml
  - upstream/source-controller/deployment.yaml
  - upstream/source-controller/service.yaml
  - upstream/kustomize-controller/deployment.yaml
  - upstream/notification-controller/deployment.yaml
  - upstream/notification-controller/service.yaml
labels:
  - {pairs: {app.kubernetes.io/part-of: flux}}
patches:
{% for controller in controllers %}
  - target: {kind: Deployment, name: {{ controller }}}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/image, value: "{{ images[controller] }}"}
      - {op: add, path: /spec/template/spec/serviceAccountName, value: {{ controller }}}
{% endfor %}
  - target: {kind: Deployment}
    patch: |
      # Leader election is off so that restarts need not wait for a lease. Two replicas must therefore never overlap.
      - {op: add, path: /spec/strategy, value: {type: Recreate}}
      - {op: add, path: /spec/template/spec/securityContext/runAsUser, value: 65534}
      - {op: add, path: /spec/template/spec/tolerations, value: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests/cpu, value: 20m}
      - {op: add, path: /spec/template/spec/containers/0/readinessProbe/periodSeconds, value: 2}
      # Five nodes share two cores while the lab starts: a slow answer must not cause a restart.
      - {op: add, path: /spec/template/spec/containers/0/readinessProbe/timeoutSeconds, value: 5}
      - {op: add, path: /spec/template/spec/containers/0/livenessProbe/timeoutSeconds, value: 10}
  - target: {kind: Deployment, name: source-controller}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value:
          - --events-addr=http://notification-controller.flux-system.svc.cluster.local./
          - --log-encoding=json
          - --max-retry-delay=10s
          - --storage-path=/data
          - --storage-adv-addr=source-controller.flux-system.svc.cluster.local.
  - target: {kind: Deployment, name: kustomize-controller}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value:
          - --events-addr=http://notification-controller.flux-system.svc.cluster.local./
          - --log-encoding=json
          # A bootstrap is a chain of dependencies; the default is 30 s for each. Every attempt writes a status and an event.
          - --requeue-dependency=4s
          - --concurrent=16
  - target: {kind: Deployment, name: notification-controller}
    patch: |
      # On a worker, like every website with one pod: a scenario powers off the control-plane node with the ingress VIP.
      - {op: remove, path: /spec/template/spec/tolerations}
      - op: replace
        path: /spec/template/spec/containers/0/args
        value: [--log-encoding=json]
