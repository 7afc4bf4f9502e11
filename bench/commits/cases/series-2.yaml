# Twenty further pushes, in the format of series.yaml and after its setup. The expectations are model-labelled, and were
# written before the first run.
target: 19

faults:
  api selector: {file: back/api.yaml, marker: "selector: {app: backend", witnesses: [items]}
  page source: {file: front/help.yaml, marker: "configMap: {name: help-", witnesses: [help_page]}
  outlet backend: {file: front/outlet.yaml, marker: "name: website", witnesses: [outlet]}
  listen port: {file: back/api.yaml, marker: '-p, "90', witnesses: [items]}
  local image: {file: front/help.yaml, marker: "imagePullPolicy: Never", witnesses: [help_page]}
  target port: {file: front/web.yaml, marker: "targetPort: web", witnesses: [shop, outlet]}
  node label: {file: back/api.yaml, marker: "disk: nvme", witnesses: [items]}
  missing volume: {file: front/help.yaml, marker: "claimName: cache", witnesses: [help_page]}
  settings map: {file: back/api.yaml, marker: "{name: settings}", witnesses: [items]}
  probe port: {file: front/help.yaml, marker: "port: 8081", witnesses: [help_page]}

pushes:
  - name: a fault between two harmless commits
    commits:
      - {name: title, edits: [{file: front/index.html, replace: Welcome, by: Good morning}]}
      - {name: api selector, edits: [{file: back/api.yaml, replace: "selector: {app: api}", by: "selector: {app: backend}"}]}
      - {name: plan, edits: [{file: PLAN, by: "Rename the API.\n"}]}
    new: [api selector]
  - name: an unrelated change beside an open problem
    commits:
      - {name: help cpu, edits: [{file: front/help.yaml, replace: "cpu: 1m", by: "cpu: 2m"}]}
    open: [api selector]
  - name: a fault in the application that has just changed
    commits:
      - {name: page source, edits: [{file: front/help.yaml, replace: "configMap: {name: help,", by: "configMap: {name: help-pages,"}]}
    new: [page source]
    open: [api selector]
  - name: a wrong fix in the same commit as a third fault
    commits:
      - name: outlet backend
        edits:
          - {file: back/api.yaml, replace: "{app: backend}", by: "{app: backend-api}"}
          - {file: front/outlet.yaml, replace: "{name: web,", by: "{name: website,"}
    new: [outlet backend]
    open: [api selector, page source]
  - name: documentation beside three open problems
    commits:
      - {name: status, edits: [{file: PLAN, by: "Three things are broken.\n"}]}
    open: [api selector, page source, outlet backend]
  - name: the revert of the newest fault and of the wrong fix
    commits: [{revert: outlet backend}]
    open: [api selector, page source]
  - name: a fix by hand, and a wrong fix of the other fault
    commits:
      - {name: old selector, edits: [{file: back/api.yaml, replace: "{app: backend}", by: "{app: api}"}]}
      - {name: singular, edits: [{file: front/help.yaml, replace: "help-pages", by: "help-page"}]}
    open: [page source]
  - name: a fault in the application that was just fixed
    commits:
      - {name: listen port, edits: [{file: back/api.yaml, replace: '-p, "8080"', by: '-p, "9090"'}]}
    new: [listen port]
    open: [page source]
  - name: two reverts that end one fault
    commits: [{revert: singular}, {revert: page source}]
    open: [listen port]
  - name: a forward fix, and a separate commit with a fault
    commits:
      - name: follow the port
        edits:
          - {file: back/api.yaml, replace: "containerPort: 8080", by: "containerPort: 8088"}
          - {file: back/api.yaml, replace: '-p, "9090"', by: '-p, "8088"'}
      - name: local image
        edits:
          - {file: front/help.yaml, replace: "image: ${image}", by: "image: example.invalid/help:2\n          imagePullPolicy: Never"}
    new: [local image]
  - name: a harmless change to the broken object
    commits:
      - {name: help limit, edits: [{file: front/help.yaml, replace: "memory: 32Mi", by: "memory: 48Mi"}]}
    open: [local image]
  - name: a revert after that change, and a fault that affects two websites
    commits:
      - {revert: local image}
      - {name: target port, edits: [{file: front/web.yaml, replace: "targetPort: http", by: "targetPort: web"}]}
    new: [target port]
  - name: a second fault behind a host that is down
    commits:
      - name: node label
        edits:
          - {file: back/api.yaml, replace: "      enableServiceLinks: false\n", by: "      enableServiceLinks: false\n      nodeSelector: {disk: nvme}\n"}
    new: [node label]
    open: [target port]
  - name: one commit that fixes the older fault and adds another
    commits:
      - name: missing volume
        edits:
          - {file: front/web.yaml, replace: "targetPort: web", by: "targetPort: 8080"}
          - {file: front/help.yaml, replace: "      volumes:\n", by: "      volumes:\n        - {name: cache, persistentVolumeClaim: {claimName: cache}}\n"}
    new: [missing volume]
    open: [node label]
  - name: an unrelated change and its revert
    commits:
      - {name: more pods, edits: [{file: front/web.yaml, replace: "replicas: 2", by: "replicas: 3"}]}
      - {revert: more pods}
    open: [node label, missing volume]
  - name: both faults end, one by a revert and one by a fix
    commits:
      - {revert: node label}
      - {name: temporary cache, edits: [{file: front/help.yaml, replace: "persistentVolumeClaim: {claimName: cache}", by: "emptyDir: {}"}]}
  - name: two faults and a harmless change in one push
    commits:
      - name: settings map
        edits:
          - {file: back/api.yaml, replace: "          volumeMounts:", by: "          envFrom: [{configMapRef: {name: settings}}]\n          volumeMounts:"}
      - {name: evening, edits: [{file: front/index.html, replace: Good morning, by: Good evening}]}
      - {name: probe port, edits: [{file: front/help.yaml, replace: "tcpSocket: {port: http}", by: "tcpSocket: {port: 8081}"}]}
    new: [settings map, probe port]
  - name: the revert of the harmless change
    commits: [{revert: evening}]
    open: [settings map, probe port]
  - name: a forward fix of one of them
    commits:
      - {name: optional settings, edits: [{file: back/api.yaml, replace: "{name: settings}", by: "{name: settings, optional: true}"}]}
    open: [probe port]
  - name: the last revert, and documentation
    commits:
      - {revert: probe port}
      - {name: done, edits: [{file: PLAN, by: "Everything works.\n"}]}
