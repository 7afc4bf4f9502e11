apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - upstream/cloudnative-pg/cnpg-{{ lab.artifacts.versions["cloudnative-pg"].removeprefix("v") }}.yaml
patches:
  - target: {kind: Deployment}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cnpg-controller-manager}
      spec:
        # Leader election is off, so two replicas must never overlap.
        strategy: {type: Recreate}
        template:
          spec:
            containers:
              - name: manager
                image: {{ images["cloudnative-pg"] }}
                imagePullPolicy: IfNotPresent
                args: [controller, --webhook-port=9443]
                env: [{name: OPERATOR_IMAGE_NAME, value: "{{ images["cloudnative-pg"] }}"}]
                # On a busy machine, a slow answer must not cause a restart.
                resources: {limits: {cpu: null}}
                startupProbe: {timeoutSeconds: 5, failureThreshold: 60}
                livenessProbe: {timeoutSeconds: 10, failureThreshold: 6}
                readinessProbe: {timeoutSeconds: 10}
