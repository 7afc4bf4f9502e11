# kind applies this file in place of a CNI plugin's, before any workload of the repository exists.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: benchmark}
webhooks:
  - name: images.benchmark.invalid
    clientConfig: {url: "https://203.0.113.80/admission", caBundle: CA_BUNDLE}
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - apiGroups: ["", gateway.networking.k8s.io, source.toolkit.fluxcd.io, storage.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [services, gatewayclasses, gateways, ocirepositories, storageclasses]
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [customresourcedefinitions]
    matchConditions:
      - name: needs-change
        expression: >-
          object.kind != "CustomResourceDefinition" || object.metadata.name.endsWith(".external-secrets.io")
    sideEffects: None
    timeoutSeconds: 30
    admissionReviewVersions: [v1]
---
# A stand-in cannot serve an operator's webhook. No webhook is called for these kinds, so a policy changes them.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: benchmark}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  matchConditions:
    - name: served-by-a-stand-in
      expression: >-
        has(object.webhooks) && has(object.webhooks[0].clientConfig.service) && object.webhooks[0].name != "webhook.cert-manager.io"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15].map(index, index < size(object.webhooks),
          JSONPatch{op: "add", path: "/webhooks/" + string(index) + "/failurePolicy", value: "Ignore"})
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: benchmark}
spec: {policyName: benchmark}
