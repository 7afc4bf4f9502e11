apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - upstream/barman-cloud/manifest.yaml
  - certificates.yaml
patches:
  - target: {group: cert-manager.io}
    patch: |
      $patch: delete
      apiVersion: cert-manager.io/v1
      kind: Any
      metadata: {name: any}
  - target: {kind: Secret, name: plugin-barman-cloud-.*}
    patch: |
      - {op: replace, path: /data/SIDECAR_IMAGE, value: "{{ sidecar }}"}
  - target: {kind: Deployment}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: barman-cloud}
      spec:
        template:
          spec:
            containers:
              - name: barman-cloud
                image: {{ images["barman-cloud"] }}
                imagePullPolicy: IfNotPresent
                # Without a leader election, which a busy machine would lose.
                args:
                  - operator
                  - --server-cert=/server/tls.crt
                  - --server-key=/server/tls.key
                  - --client-cert=/client/tls.crt
                  - --server-address=:9090
                readinessProbe: {initialDelaySeconds: 1, periodSeconds: 5, timeoutSeconds: 10}
