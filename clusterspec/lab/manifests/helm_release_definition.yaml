# HelmRelease with the fields that the helm-controller simulator implements. An apply with any other field fails.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: helmreleases.helm.toolkit.fluxcd.io}
spec:
  group: helm.toolkit.fluxcd.io
  scope: Namespaced
  names: {kind: HelmRelease, plural: helmreleases, shortNames: [hr]}
  versions:
    - name: v2
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Status, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [chart, interval]
              properties:
                interval: &duration {type: string, pattern: "^([0-9]+[smh])+$"}
                timeout: *duration
                suspend: {type: boolean}
                values: {type: object, x-kubernetes-preserve-unknown-fields: true}
                install: {type: object, properties: {crds: {type: string, enum: [Create, Skip]}}}
                chart:
                  type: object
                  required: [spec]
                  properties:
                    spec:
                      type: object
                      required: [chart, sourceRef]
                      properties:
                        chart: {type: string}
                        version: {type: string, default: "*"}
                        interval: *duration
                        sourceRef:
                          type: object
                          required: [kind, name]
                          properties: {kind: {type: string}, name: {type: string}, namespace: {type: string}}
                postRenderers:
                  type: array
                  items:
                    type: object
                    properties:
                      kustomize:
                        type: object
                        properties:
                          patches:
                            type: array
                            items:
                              type: object
                              required: [patch]
                              properties:
                                patch: {type: string}
                                target: {type: object, additionalProperties: {type: string}}
            status:
              type: object
              # Health checks treat an object without a status as ready.
              default: {observedGeneration: -1}
              x-kubernetes-preserve-unknown-fields: true
              properties: {observedGeneration: {type: integer}}
