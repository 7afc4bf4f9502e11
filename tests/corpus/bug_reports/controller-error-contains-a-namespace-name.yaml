# Expected: a warning that quotes the conflict.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: 697e9926-cde4-51c5-82ab-827ee826b314
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux, topology.kubernetes.io/region: cellar, topology.kubernetes.io/zone: pve1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: powerdns
    namespace: dns
    uid: 9b733dcf-148c-5f6a-bdd4-8f37e9dddaa5
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: powerdns}
    generation: 1
    annotations: {deployment.kubernetes.io/revision: '1'}
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: powerdns}
    template:
      metadata:
        labels: {app.kubernetes.io/name: powerdns}
      spec:
        containers:
        - name: powerdns
          image: powerdns/pdns-auth-49:4.9.8
          ports:
          - {containerPort: 8081, protocol: TCP}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "powerdns-gzqgrskvwg"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: powerdns-gzqgrskvwg
    namespace: dns
    uid: 32c364ac-64ad-5120-9939-7b1cdcea4e6d
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: powerdns, pod-template-hash: gzqgrskvwg}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: powerdns, uid: 9b733dcf-148c-5f6a-bdd4-8f37e9dddaa5, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: powerdns, pod-template-hash: gzqgrskvwg}
    template:
      metadata:
        labels: {app.kubernetes.io/name: powerdns, pod-template-hash: gzqgrskvwg}
      spec:
        containers:
        - name: powerdns
          image: powerdns/pdns-auth-49:4.9.8
          ports:
          - {containerPort: 8081, protocol: TCP}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: powerdns-gzqgrskvwg-bcrnp
    namespace: dns
    uid: a1dedcda-8d5c-526a-a6f1-d7727520d55c
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: powerdns, pod-template-hash: gzqgrskvwg}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: powerdns-gzqgrskvwg, uid: 32c364ac-64ad-5120-9939-7b1cdcea4e6d, controller: true}
  spec:
    containers:
    - name: powerdns
      image: powerdns/pdns-auth-49:4.9.8
      ports:
      - {containerPort: 8081, protocol: TCP}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: powerdns
      image: powerdns/pdns-auth-49:4.9.8
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Service
  metadata: {name: powerdns, namespace: dns, uid: 38c11bed-53f3-574d-8225-5334a70acdfb, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.13
    selector: {app.kubernetes.io/name: powerdns}
    ports:
    - {name: main, port: 8081, targetPort: 8081, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: powerdns-gzqgr
    namespace: dns
    uid: cb63bea3-3222-53f7-87aa-5a2466391e54
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: powerdns}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: powerdns, uid: 38c11bed-53f3-574d-8225-5334a70acdfb, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8081}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: dns, name: powerdns-gzqgrskvwg-bcrnp}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: external-dns
    namespace: dns
    uid: 702072b5-f66a-5bed-9da7-aaf3972e0c98
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: external-dns, helm.toolkit.fluxcd.io/name: external-dns, helm.toolkit.fluxcd.io/namespace: dns, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: external-dns, meta.helm.sh/release-namespace: dns, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: external-dns}
    template:
      metadata:
        labels: {app.kubernetes.io/name: external-dns}
      spec:
        containers:
        - name: external-dns
          image: registry.example/external-dns/external-dns:v0.19.0
          args: [--source=ingress, --provider=pdns, '--pdns-server=http://powerdns.dns.svc:8081', --interval=1m]
        serviceAccountName: external-dns
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "external-dns-69cffcskdg"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: external-dns-69cffcskdg
    namespace: dns
    uid: bec377e0-451b-5c1f-af7e-23f9c3fb14c4
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: external-dns, pod-template-hash: 69cffcskdg}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: external-dns, uid: 702072b5-f66a-5bed-9da7-aaf3972e0c98, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: external-dns, pod-template-hash: 69cffcskdg}
    template:
      metadata:
        labels: {app.kubernetes.io/name: external-dns, pod-template-hash: 69cffcskdg}
      spec:
        containers:
        - name: external-dns
          image: registry.example/external-dns/external-dns:v0.19.0
          args: [--source=ingress, --provider=pdns, '--pdns-server=http://powerdns.dns.svc:8081', --interval=1m]
        serviceAccountName: external-dns
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: external-dns-69cffcskdg-6dsbp
    namespace: dns
    uid: b74831b5-977f-57c6-8fae-18b41b7d8008
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: external-dns, pod-template-hash: 69cffcskdg}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: external-dns-69cffcskdg, uid: bec377e0-451b-5c1f-af7e-23f9c3fb14c4, controller: true}
  spec:
    containers:
    - name: external-dns
      image: registry.example/external-dns/external-dns:v0.19.0
      args: [--source=ingress, --provider=pdns, '--pdns-server=http://powerdns.dns.svc:8081', --interval=1m]
    nodeName: w1
    serviceAccountName: external-dns
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: external-dns
      image: registry.example/external-dns/external-dns:v0.19.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: external-dns, uid: d4bd80dc-1560-5372-b20c-1bce952fe0c7, creationTimestamp: '2030-02-08T12:00:00Z'}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: external-dns}
  subjects:
  - {kind: ServiceAccount, namespace: dns, name: external-dns}
- apiVersion: v1
  kind: Namespace
  metadata: {name: dns, uid: 99badcae-2c71-50f5-8147-e4b23a955332, creationTimestamp: '2030-02-08T12:00:00Z'}
  status: {phase: Active}
- apiVersion: v1
  kind: Namespace
  metadata: {name: wiki, uid: 19f571c2-4140-52a6-8303-b7e92b0ddee8, creationTimestamp: '2030-02-08T12:00:00Z'}
  status: {phase: Active}
==== START logs for container external-dns of pod dns/external-dns-69cffcskdg-6dsbp ====
time="2030-03-10T11:30:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:30:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:31:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:31:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:32:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:32:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:33:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:33:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:34:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:34:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:35:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:35:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:36:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:36:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:37:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:37:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:38:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:38:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:39:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:39:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:40:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:40:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:41:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:41:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:42:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:42:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:43:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:43:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:44:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:44:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:45:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:45:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:46:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:46:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:47:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:47:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:48:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:48:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:49:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:49:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:50:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:50:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:51:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:51:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:52:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:52:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:53:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:53:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:54:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:54:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:55:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:55:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:56:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:56:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:57:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:57:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:58:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:58:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:59:55Z" level=error msg="Unable to patch zone. Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
time="2030-03-10T11:59:55Z" level=error msg="Status: 422 Unprocessable Entity, Body: {\"error\": \"RRset wiki.home.example. IN TXT: Conflicts with pre-existing CNAME RRset\"}"
==== END logs for container external-dns of pod dns/external-dns-69cffcskdg-6dsbp ====
