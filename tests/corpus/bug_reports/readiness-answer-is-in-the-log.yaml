# Expected: without -v, the finding quotes "Unable to find any logs to tail".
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
  kind: DaemonSet
  metadata:
    name: promtail
    namespace: logs
    uid: 17e031e5-e382-58cf-8a71-94d259ed957c
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: promtail}
    generation: 1
  spec:
    selector:
      matchLabels: {app.kubernetes.io/name: promtail}
    template:
      metadata:
        labels: {app.kubernetes.io/name: promtail}
      spec:
        containers:
        - name: promtail
          image: grafana/promtail:3.5.1
          readinessProbe:
            httpGet: {path: /ready, port: 3101}
            periodSeconds: 10
        tolerations:
        - {operator: Exists}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberMisscheduled: 0, numberReady: 0,
    numberAvailable: 0, numberUnavailable: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: promtail-p6f7q
    namespace: logs
    uid: 304e789d-e3a3-5c0e-90de-e08cc1cadbc8
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: promtail}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: promtail, uid: 17e031e5-e382-58cf-8a71-94d259ed957c, controller: true}
  spec:
    containers:
    - name: promtail
      image: grafana/promtail:3.5.1
      readinessProbe:
        httpGet: {path: /ready, port: 3101}
        periodSeconds: 10
    tolerations:
    - {operator: Exists}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [promtail]'}
    containerStatuses:
    - name: promtail
      image: grafana/promtail:3.5.1
      ready: false
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Event
  metadata: {name: promtail-p6f7q.417bc3eb8fd8de10, namespace: logs, uid: 47b5393e-7583-5261-b7d4-d029ed9eddba, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Readiness probe failed: HTTP probe failed with statuscode: 500'
  count: 700
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: promtail-p6f7q, uid: 304e789d-e3a3-5c0e-90de-e08cc1cadbc8, namespace: logs, fieldPath: 'spec.containers{promtail}'}
==== START logs for container promtail of pod logs/promtail-p6f7q ====
level=warn ts=2030-03-10T11:53:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:53:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:53:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:53:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:54:05Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:54:15Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:54:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:54:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:54:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:54:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:55:05Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:55:15Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:55:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:55:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:55:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:55:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:56:05Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:56:15Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:56:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:56:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:56:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:56:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:57:05Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:57:15Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:57:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:57:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:57:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:57:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:58:05Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:58:15Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:58:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:58:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:58:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:58:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:59:05Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:59:15Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:59:25Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:59:35Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:59:45Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
level=warn ts=2030-03-10T11:59:55Z caller=logging.go:49 msg="GET /ready (500) 40.895µs Response: \"Not ready: Unable to find any logs to tail. Please verify permissions, volumes, scrape_config, etc.\\n\" ws: false; Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34; "
==== END logs for container promtail of pod logs/promtail-p6f7q ====
