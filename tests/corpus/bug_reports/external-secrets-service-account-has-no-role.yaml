# Rebuilt from https://github.com/external-secrets/external-secrets/issues/4867
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: external-secrets.io/v1
  kind: ClusterSecretStore
  metadata: {name: parameters, uid: bb70a908, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {provider: {aws: {service: ParameterStore, region: eu-west-1}}}
  status: {conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Valid, message: store validated}]}
- apiVersion: external-secrets.io/v1
  kind: ExternalSecret
  metadata: {name: wiki-env, namespace: wiki, uid: ba1e2b23, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {refreshInterval: 1h, secretStoreRef: {kind: ClusterSecretStore, name: parameters}, data: [{secretKey: url, remoteRef: {key: /home/wiki/url}}]}
  status: {conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: SecretSyncedError, message: could not get secret data from provider}]}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-env.bf17ec1462bf9d4f, namespace: wiki, uid: b33b9f31, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpdateFailed
  message: 'error processing spec.data[0] (key: /home/wiki/url), err: an IAM role must be associated with service account reader (namespace: wiki)'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: external-secrets.io/v1, kind: ExternalSecret, name: wiki-env, uid: ba1e2b23, namespace: wiki}
- apiVersion: external-secrets.io/v1
  kind: ExternalSecret
  metadata: {name: photos-env, namespace: photos, uid: bbe10643, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {refreshInterval: 1h, secretStoreRef: {kind: ClusterSecretStore, name: parameters}, data: [{secretKey: url, remoteRef: {key: /home/photos/url}}]}
  status: {conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: SecretSyncedError, message: could not get secret data from provider}]}
- apiVersion: v1
  kind: Event
  metadata: {name: photos-env.bfc9c5b4072e1064, namespace: photos, uid: b0f8b592, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpdateFailed
  message: 'error processing spec.data[0] (key: /home/photos/url), err: an IAM role must be associated with service account reader (namespace: photos)'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: external-secrets.io/v1, kind: ExternalSecret, name: photos-env, uid: bbe10643, namespace: photos}
- apiVersion: external-secrets.io/v1
  kind: ExternalSecret
  metadata: {name: cloud-env, namespace: cloud, uid: b84e07f4, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {refreshInterval: 1h, secretStoreRef: {kind: ClusterSecretStore, name: parameters}, data: [{secretKey: url, remoteRef: {key: /home/cloud/url}}]}
  status: {conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: SecretSyncedError, message: could not get secret data from provider}]}
- apiVersion: v1
  kind: Event
  metadata: {name: cloud-env.bd474dfe2b52c13f, namespace: cloud, uid: bf4e8680, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpdateFailed
  message: 'error processing spec.data[0] (key: /home/cloud/url), err: an IAM role must be associated with service account reader (namespace: cloud)'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: external-secrets.io/v1, kind: ExternalSecret, name: cloud-env, uid: b84e07f4, namespace: cloud}
