# Rebuilt from https://github.com/cert-manager/cert-manager/issues/3941
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: cert-manager.io/v1
  kind: ClusterIssuer
  metadata: {name: main, uid: b1b0a16b, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {vault: {path: pki/sign/home}}
  status: {conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Verified}]}
- apiVersion: cert-manager.io/v1
  kind: Certificate
  metadata: {name: proxy-tls, namespace: edge, uid: b97b1128, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec: {secretName: proxy-tls, dnsNames: [proxy.example.org], issuerRef: {kind: ClusterIssuer, name: main}}
  status: {revision: 2, notBefore: '2030-01-08T06:00:00Z', notAfter: '2030-04-08T06:00:00Z', renewalTime: '2030-03-09T06:00:00Z', conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Ready, message: Certificate is up to date and has not expired}, {type: Issuing, status: 'True', lastTransitionTime: '2030-03-09T06:00:00Z', reason: Renewing, message: 'Renewing certificate as renewal was scheduled at 2030-03-09 06:00:00 +0000 UTC'}]}
- apiVersion: cert-manager.io/v1
  kind: CertificateRequest
  metadata: {name: proxy-tls-3, namespace: edge, uid: b92809a7, creationTimestamp: '2030-03-09T06:00:00Z', ownerReferences: [{apiVersion: cert-manager.io/v1, kind: Certificate, name: proxy-tls, uid: b97b1128, controller: true}], annotations: {cert-manager.io/certificate-revision: '3'}}
  spec: {issuerRef: {kind: ClusterIssuer, name: main}}
  status: {conditions: [{type: Approved, status: 'True', lastTransitionTime: '2030-03-09T06:00:00Z', reason: cert-manager.io}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-09T06:00:00Z', reason: Pending, message: 'Failed to initialise vault client for signing: Error making API request. Code: 503. Errors: * Vault is sealed'}]}
