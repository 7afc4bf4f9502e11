# Twenty further pushes, in the format of series.yaml and after its setup. The expectations are model-labelled, and were
# written before the first run, without reading the code of `verify`.
target: 19

faults:
  # One commit with two defects: a missing RuntimeClass hides a write to a read-only volume.
  sandbox: {file: back/api.yaml, marker: ">/www/log", witnesses: [items]}
  backend protocol: {file: front/outlet.yaml, marker: "backend-protocol: HTTPS", witnesses: [outlet]}
  # The pages belong to root and stay unreadable until an fsGroup follows the marker. The pods are Ready.
  file mode: {file: front/web.yaml, marker: "runAsGroup: 65534}", witnesses: [shop, outlet]}
  ingress class: {file: front/help.yaml, marker: "ingressClassName: public", witnesses: [help_page]}
  cpu request: {file: back/api.yaml, marker: "cpu: 50", witnesses: [items]}
  # Without -f, httpd forks and the container exits with 0. The quotes only tell two commits of the same fault apart.
  daemon: {file: front/help.yaml, marker: "[httpd, -p", witnesses: [help_page]}
  daemon again: {file: front/help.yaml, marker: '["httpd", -p', witnesses: [help_page]}
  service name: {file: back/api.yaml, marker: "{name: catalog}", witnesses: [items]}
  redirect loop: {file: front/ingress.yaml, marker: permanent-redirect, witnesses: [shop, items]}
  no pods: {file: front/web.yaml, marker: "replicas: 0", witnesses: [shop, outlet]}

pushes:
  - name: a commit with two defects, and a harmless change to the same object
    commits:
      - name: sandbox
        edits:
          - {file: back/api.yaml, replace: "      automountServiceAccountToken", by: "      runtimeClassName: sandboxed\n      automountServiceAccountToken"}
          - file: back/api.yaml
            replace: '[httpd, -f, -p, "8080", -h, /www]'
            by: '[sh, -c, "echo started >/www/log && exec httpd -f -p 8080 -h /www"]'
      - {name: api history, edits: [{file: back/api.yaml, replace: "  replicas: 1\n", by: "  replicas: 1\n  revisionHistoryLimit: 5\n"}]}
    new: [sandbox]
  - name: a harmless change, and a fault in a route
    commits:
      - {name: sale, edits: [{file: front/index.html, replace: Welcome, by: Winter sale}]}
      - name: backend protocol
        edits:
          - {file: front/outlet.yaml, replace: "team: shop", by: "team: shop\n    nginx.ingress.kubernetes.io/backend-protocol: HTTPS"}
    new: [backend protocol]
    open: [sandbox]
  - name: a partial fix that uncovers the second defect
    commits:
      - {name: default runtime, edits: [{file: back/api.yaml, replace: "      runtimeClassName: sandboxed\n", by: ""}]}
    open: [sandbox, backend protocol]
  - name: a wrong fix of the route, and documentation
    commits:
      - name: longer timeout
        edits:
          - {file: front/outlet.yaml, replace: "HTTPS\n", by: "HTTPS\n    nginx.ingress.kubernetes.io/proxy-read-timeout: \"90\"\n"}
      - {name: incident, edits: [{file: INCIDENTS, by: "The API and the outlet are down.\n"}]}
    open: [sandbox, backend protocol]
  - name: a fault in two websites of which one is down, and a forward fix of the oldest fault
    commits:
      - name: file mode
        edits:
          - {file: front/web.yaml, replace: "runAsUser: 65534}", by: "runAsUser: 65534, runAsGroup: 65534}"}
          - {file: front/web.yaml, replace: "            items:\n", by: "            defaultMode: 256\n            items:\n"}
      - name: log volume
        edits:
          - {file: back/api.yaml, replace: ">/www/log", by: ">/logs/log"}
          - {file: back/api.yaml, replace: "mountPath: /www}]", by: "mountPath: /www}, {name: logs, mountPath: /logs}]"}
          - {file: back/api.yaml, replace: "      volumes:\n", by: "      volumes:\n        - {name: logs, emptyDir: {}}\n"}
    new: [file mode]
    open: [backend protocol]
  - name: the fix of a route whose website stays down
    commits:
      - {name: plain backend, edits: [{file: front/outlet.yaml, replace: "backend-protocol: HTTPS", by: "backend-protocol: HTTP"}]}
    open: [file mode]
  - name: half of a forward fix, and the revert of a harmless change
    commits:
      - {name: group mode, edits: [{file: front/web.yaml, replace: "defaultMode: 256", by: "defaultMode: 288"}]}
      - {revert: sale}
    open: [file mode]
  - name: the other half of the forward fix
    commits:
      - {name: volume group, edits: [{file: front/web.yaml, replace: "runAsGroup: 65534}", by: "runAsGroup: 65534, fsGroup: 65534}"}]}
  - name: two faults, and harmless changes to both files
    commits:
      - {name: ingress class, edits: [{file: front/help.yaml, replace: "ingressClassName: nginx", by: "ingressClassName: public"}]}
      - {name: cpu request, edits: [{file: back/api.yaml, replace: "cpu: 1m", by: "cpu: 500"}]}
      - name: owners
        edits:
          - {file: front/help.yaml, replace: "kind: Service\nmetadata: {", by: "kind: Service\nmetadata: {labels: {owner: support}, "}
          - {file: back/api.yaml, replace: "kind: Deployment\nmetadata: {", by: "kind: Deployment\nmetadata: {labels: {owner: shop}, "}
    new: [ingress class, cpu request]
  - name: a second fault in an application whose route is broken
    commits:
      - {name: daemon, edits: [{file: front/help.yaml, replace: "[httpd, -f, -p", by: "[httpd, -p"}]}
    new: [daemon]
    open: [ingress class, cpu request]
  - name: the revert of the older fault of that application, and a wrong fix of the third
    commits:
      - {revert: ingress class}
      - {name: smaller request, edits: [{file: back/api.yaml, replace: "cpu: 500", by: "cpu: 50"}]}
    open: [cpu request, daemon]
  - name: a revert, and a label on the application that has always crashed
    commits:
      - {revert: daemon}
      - {name: legacy owner, edits: [{file: back/legacy.yaml, replace: "{name: legacy}", by: "{name: legacy, labels: {owner: finance}}"}]}
    open: [cpu request]
  - name: one commit that fixes a fault and repeats the reverted one
    commits:
      - name: daemon again
        edits:
          - {file: back/api.yaml, replace: "cpu: 50", by: "cpu: 5m"}
          - {file: front/help.yaml, replace: "[httpd, -f, -p", by: '["httpd", -p'}
    new: [daemon again]
  - name: a renamed Service whose Ingress is in another Kustomization
    commits:
      - {name: service name, edits: [{file: back/api.yaml, replace: "kind: Service\nmetadata: {name: api}", by: "kind: Service\nmetadata: {name: catalog}"}]}
      - {name: second incident, edits: [{file: INCIDENTS, by: "The help page is down.\n"}]}
    new: [service name]
    open: [daemon again]
  - name: restarts that fix neither fault
    commits:
      - {name: restart api, edits: [{file: back/api.yaml, replace: "part-of: shop}}", by: "part-of: shop}, annotations: {restarted: once}}"}]}
      - {name: restart help, edits: [{file: front/help.yaml, replace: "{labels: {app: help}}", by: "{labels: {app: help}, annotations: {restarted: once}}"}]}
    open: [daemon again, service name]
  - name: a forward fix of the newer fault in three commits
    commits:
      - {name: final name, edits: [{file: back/api.yaml, replace: "{name: catalog}", by: "{name: products}"}]}
      - {name: products route, edits: [{file: front/ingress.yaml, replace: "{name: api,", by: "{name: products,"}]}
      - {name: products address, edits: [{file: front/web.yaml, replace: "http://api", by: "http://products"}]}
    open: [daemon again]
  - name: a fault in the route that was just fixed, and a fix by hand
    commits:
      - name: redirect loop
        edits:
          - {file: front/ingress.yaml, replace: "team: shop", by: "team: shop\n    nginx.ingress.kubernetes.io/permanent-redirect: https://shop.${domain}/"}
      - {name: foreground, edits: [{file: front/help.yaml, replace: '["httpd", -p', by: "[httpd, -f, -p"}]}
    new: [redirect loop]
  - name: a fault behind the redirect, between a harmless change and its revert
    commits:
      - {name: web limit, edits: [{file: front/web.yaml, replace: "memory: 32Mi", by: "memory: 64Mi"}]}
      - {name: no pods, edits: [{file: front/web.yaml, replace: "replicas: 2", by: "replicas: 0"}]}
      - {revert: web limit}
    new: [no pods]
    open: [redirect loop]
  - name: a revert that uncovers the other fault on its host
    commits: [{revert: redirect loop}]
    open: [no pods]
  - name: a fix with another value, and the revert of an early harmless change
    commits:
      - {name: one pod, edits: [{file: front/web.yaml, replace: "replicas: 0", by: "replicas: 1"}]}
      - {revert: api history}
