# Rebuilt from https://github.com/CloudPirates-io/helm-charts/issues/691
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: source.toolkit.fluxcd.io/v1
  kind: HelmRepository
  metadata: {name: charts, namespace: flux-system, uid: bfa70f31, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {url: 'https://charts.example.org', interval: 1h}
  status: {conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Succeeded, message: stored artifact}]}
- apiVersion: helm.toolkit.fluxcd.io/v2
  kind: HelmRelease
  metadata: {name: wiki-redis, namespace: wiki, uid: bd42e582, creationTimestamp: '2030-02-08T12:00:00Z', generation: 2}
  spec: {interval: 10m, chart: {spec: {chart: redis, version: 0.16.2, sourceRef: {kind: HelmRepository, name: charts, namespace: flux-system}}}}
  status: {observedGeneration: 2, lastAttemptedRevision: 0.16.2, lastAttemptedReleaseAction: upgrade, history: [{name: wiki-redis, namespace: wiki, version: 2, chartName: redis, chartVersion: 0.16.2, status: failed, configDigest: 'sha256:b9f5c019', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-03-10T11:20:00Z'}, {name: wiki-redis, namespace: wiki, version: 1, chartName: redis, chartVersion: 0.16.1, status: deployed, configDigest: 'sha256:b9f5c019', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-02-08T12:00:00Z'}], conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release wiki/wiki-redis with chart redis@0.16.2: cannot patch "wiki-redis" with kind StatefulSet: StatefulSet.apps "wiki-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'}, {type: Released, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release wiki/wiki-redis with chart redis@0.16.2: cannot patch "wiki-redis" with kind StatefulSet: StatefulSet.apps "wiki-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'}]}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-redis.b21efb5803c7b8ab, namespace: wiki, uid: bd19779e, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpgradeFailed
  message: 'Helm upgrade failed for release wiki/wiki-redis with chart redis@0.16.2: cannot patch "wiki-redis" with kind StatefulSet: StatefulSet.apps "wiki-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, name: wiki-redis, uid: bd42e582, namespace: wiki}
- apiVersion: helm.toolkit.fluxcd.io/v2
  kind: HelmRelease
  metadata: {name: photos-redis, namespace: photos, uid: bc1c677e, creationTimestamp: '2030-02-08T12:00:00Z', generation: 2}
  spec: {interval: 10m, chart: {spec: {chart: redis, version: 0.16.2, sourceRef: {kind: HelmRepository, name: charts, namespace: flux-system}}}}
  status: {observedGeneration: 2, lastAttemptedRevision: 0.16.2, lastAttemptedReleaseAction: upgrade, history: [{name: photos-redis, namespace: photos, version: 2, chartName: redis, chartVersion: 0.16.2, status: failed, configDigest: 'sha256:b242d10d', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-03-10T11:20:00Z'}, {name: photos-redis, namespace: photos, version: 1, chartName: redis, chartVersion: 0.16.1, status: deployed, configDigest: 'sha256:b242d10d', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-02-08T12:00:00Z'}], conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release photos/photos-redis with chart redis@0.16.2: cannot patch "photos-redis" with kind StatefulSet: StatefulSet.apps "photos-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'}, {type: Released, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release photos/photos-redis with chart redis@0.16.2: cannot patch "photos-redis" with kind StatefulSet: StatefulSet.apps "photos-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'}]}
- apiVersion: v1
  kind: Event
  metadata: {name: photos-redis.b9e60fb8e4bc2436, namespace: photos, uid: b4d0097f, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpgradeFailed
  message: 'Helm upgrade failed for release photos/photos-redis with chart redis@0.16.2: cannot patch "photos-redis" with kind StatefulSet: StatefulSet.apps "photos-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, name: photos-redis, uid: bc1c677e, namespace: photos}
- apiVersion: helm.toolkit.fluxcd.io/v2
  kind: HelmRelease
  metadata: {name: cloud-redis, namespace: cloud, uid: b79a8ac7, creationTimestamp: '2030-02-08T12:00:00Z', generation: 2}
  spec: {interval: 10m, chart: {spec: {chart: redis, version: 0.16.2, sourceRef: {kind: HelmRepository, name: charts, namespace: flux-system}}}}
  status: {observedGeneration: 2, lastAttemptedRevision: 0.16.2, lastAttemptedReleaseAction: upgrade, history: [{name: cloud-redis, namespace: cloud, version: 2, chartName: redis, chartVersion: 0.16.2, status: failed, configDigest: 'sha256:bdafd203', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-03-10T11:20:00Z'}, {name: cloud-redis, namespace: cloud, version: 1, chartName: redis, chartVersion: 0.16.1, status: deployed, configDigest: 'sha256:bdafd203', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-02-08T12:00:00Z'}], conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release cloud/cloud-redis with chart redis@0.16.2: cannot patch "cloud-redis" with kind StatefulSet: StatefulSet.apps "cloud-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'}, {type: Released, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release cloud/cloud-redis with chart redis@0.16.2: cannot patch "cloud-redis" with kind StatefulSet: StatefulSet.apps "cloud-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'}]}
- apiVersion: v1
  kind: Event
  metadata: {name: cloud-redis.b165ae70883e7d6c, namespace: cloud, uid: b2785163, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpgradeFailed
  message: 'Helm upgrade failed for release cloud/cloud-redis with chart redis@0.16.2: cannot patch "cloud-redis" with kind StatefulSet: StatefulSet.apps "cloud-redis" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, name: cloud-redis, uid: b79a8ac7, namespace: cloud}
