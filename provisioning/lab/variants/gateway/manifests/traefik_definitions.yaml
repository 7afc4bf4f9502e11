# Traefik starts only if all of its kinds are served.
{% for kind in kinds %}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: {{ kind | lower }}s.traefik.io}
spec:
  group: traefik.io
  scope: Namespaced
  names: {kind: {{ kind }}, plural: {{ kind | lower }}s}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
{% endfor %}
