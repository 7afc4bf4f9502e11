# Rebuilt from https://github.com/cert-manager/cert-manager/issues/3690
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
  status: {revision: 2, notBefore: '2030-01-08T06:00:00Z', notAfter: '2030-04-08T06:00:00Z', renewalTime: '2030-03-09T06:00:00Z', conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Ready, message: Certificate is up to date and has not expired}, {type: Issuing, status: 'False', lastTransitionTime: '2030-03-09T06:00:00Z', reason: Failed, message: 'The certificate request has failed to complete and will be retried: Failed to wait for order resource "proxy-tls-wljlz-2504383601" to become ready: order is in "invalid" state: '}], lastFailureTime: '2030-03-09T06:00:00Z', failedIssuanceAttempts: 5}
