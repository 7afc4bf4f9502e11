# `components: [../components/https]` publishes port 80 of a folder's only Service at https://SERVICE.DOMAIN.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [ingress.yaml]
replacements:
  - source: {kind: Service, fieldPath: metadata.name}
    targets:
      - select: {kind: Ingress, name: https}
        fieldPaths: [spec.rules.0.host, spec.tls.0.hosts.0, spec.tls.0.secretName]
        options: {delimiter: ".", index: 0}
      - select: {kind: Ingress, name: https}
        fieldPaths: [spec.rules.0.http.paths.0.backend.service.name, metadata.name]
