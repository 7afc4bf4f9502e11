# The backup before an upgrade waits for a database that is scaled to zero.
# Rebuilt from https://github.com/truenas/charts/issues/1970
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: u11
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}
  spec: {podCIDR: 10.244.0.0/24}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: paperless-postgres
    namespace: paperless
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: paperless-postgres}
  spec:
    replicas: 0
    selector:
      matchLabels: {app: paperless-postgres}
    template:
      metadata:
        labels: {app: paperless-postgres}
      spec:
        containers:
        - name: paperless-postgres
          image: postgres:15.2
          ports:
          - {containerPort: 5432}
  status:
    replicas: 0
    updatedReplicas: 0
    readyReplicas: 0
    availableReplicas: 0
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: paperless-postgres-6d5f8b7c9
    namespace: paperless
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: paperless-postgres}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: paperless-postgres, uid: u12, controller: true}
  spec:
    replicas: 0
    selector:
      matchLabels: {app: paperless-postgres}
    template:
      metadata:
        labels: {app: paperless-postgres}
      spec:
        containers:
        - name: paperless-postgres
          image: postgres:15.2
          ports:
          - {containerPort: 5432}
  status: {replicas: 0, readyReplicas: 0}
- apiVersion: v1
  kind: Service
  metadata: {name: paperless-postgres, namespace: paperless, uid: u14, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.13
    selector: {app: paperless-postgres}
    ports:
    - {name: main, port: 5432, targetPort: 5432, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: paperless-postgres-9lmkl
    namespace: paperless
    uid: u15
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: paperless-postgres}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: paperless-postgres, uid: u14, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 5432}
  endpoints: []
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: paperless-postgresbackup
    namespace: paperless
    uid: u16
    creationTimestamp: '2030-03-10T10:00:00Z'
    annotations: {helm.sh/hook: pre-upgrade}
  spec:
    completions: 1
    backoffLimit: 6
    template:
      spec:
        restartPolicy: Never
        containers:
        - name: backup
          image: postgres:15.2
          command: [sh, -c, 'until pg_isready -U ${POSTGRES_USER} -h ${POSTGRES_HOST}; do sleep 2; done; pg_dump --file /backup/dump.sql']
          env:
          - {name: POSTGRES_HOST, value: paperless-postgres}
          - {name: POSTGRES_USER, value: paperless}
  status: {active: 1, ready: 1, startTime: '2030-03-10T10:00:00Z'}
- apiVersion: v1
  kind: Pod
  metadata:
    name: paperless-postgresbackup-5xxtk
    namespace: paperless
    uid: u17
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {job-name: paperless-postgresbackup}
    ownerReferences:
    - {apiVersion: batch/v1, kind: Job, name: paperless-postgresbackup, uid: u16, controller: true}
  spec:
    restartPolicy: Never
    containers:
    - name: backup
      image: postgres:15.2
      command: [sh, -c, 'until pg_isready -U ${POSTGRES_USER} -h ${POSTGRES_HOST}; do sleep 2; done; pg_dump --file /backup/dump.sql']
      env:
      - {name: POSTGRES_HOST, value: paperless-postgres}
      - {name: POSTGRES_USER, value: paperless}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    containerStatuses:
    - name: backup
      image: postgres:15.2
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    podIP: 10.244.0.16
==== START logs for container backup of pod paperless/paperless-postgresbackup-5xxtk ====
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
paperless-postgres:5432 - no response
==== END logs for container backup of pod paperless/paperless-postgresbackup-5xxtk ====
