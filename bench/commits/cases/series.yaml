# Twenty consecutive pushes to the shop. The expectations are model-labelled, and were written before the first run.
# A fault is in a tree if its file contains its marker. Its witnesses, from journeys.sh, then fail; all others pass.
# `new` and `open` list the faults that `verify` must count. It must blame the commit that has the fault's name.
target: 18

setup:
  # Kubernetes keeps a serviceAccountName that is removed from a manifest, so a revert needs an earlier value.
  - {file: back/api.yaml, replace: "      enableServiceLinks: false\n", by: "      enableServiceLinks: false\n      serviceAccountName: default\n"}
  - {file: front/kustomization.yaml, replace: "outlet.yaml]", by: "outlet.yaml, help.yaml]"}
  - file: front/help.yaml
    by: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: help}
      data: {page: "<!doctype html><title>Help</title>Opening hours"}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: help}
      spec:
        replicas: 1
        strategy: {type: Recreate}
        selector: {matchLabels: {app: help}}
        template:
          metadata: {labels: {app: help}}
          spec:
            automountServiceAccountToken: false
            enableServiceLinks: false
            terminationGracePeriodSeconds: 1
            securityContext: {runAsNonRoot: true, runAsUser: 65534}
            containers:
              - name: help
                image: ${image}
                command: [httpd, -f, -p, "8080", -h, /www]
                ports: [{name: http, containerPort: 8080}]
                readinessProbe: {tcpSocket: {port: http}, periodSeconds: 2}
                resources: {requests: {cpu: 1m, memory: 4Mi}, limits: {memory: 32Mi}}
                volumeMounts: [{name: help, mountPath: /www}]
            volumes:
              - name: help
                configMap: {name: help, items: [{key: page, path: help/index.html}]}
      ---
      apiVersion: v1
      kind: Service
      metadata: {name: help}
      spec:
        selector: {app: help}
        ports: [{name: http, port: 80, targetPort: http, protocol: TCP}]
      ---
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: help}
      spec:
        ingressClassName: nginx
        tls: [{hosts: ["outlet.${domain}"], secretName: shop-tls}]
        rules:
          - host: outlet.${domain}
            http:
              paths:
                - {path: /help, pathType: Prefix, backend: {service: {name: help, port: {name: http}}}}

faults:
  volume key: {file: back/api.yaml, marker: "key: items.", witnesses: [items]}
  root user: {file: front/help.yaml, marker: "runAsUser: 0", witnesses: [help_page]}
  script path: {file: front/web.yaml, marker: static/app.js, witnesses: [shop, outlet]}
  service account: {file: back/api.yaml, marker: "serviceAccountName: api", witnesses: [items]}
  required secret: {file: back/api.yaml, marker: "key: token}", witnesses: [items]}
  udp port: {file: front/help.yaml, marker: UDP, witnesses: [help_page]}
  document root: {file: front/help.yaml, marker: "-h, /etc", witnesses: [help_page]}
  program name: {file: back/api.yaml, marker: lighttpd, witnesses: [items]}
  port name: {file: front/outlet.yaml, marker: "name: https", witnesses: [outlet]}
  zero replicas: {file: back/api.yaml, marker: "replicas: 0", witnesses: [items]}

pushes:
  - name: a harmless change
    commits:
      - {name: greeting, edits: [{file: front/index.html, replace: Welcome, by: Hello}]}
  - name: a fault beside a harmless change
    commits:
      - {name: volume key, edits: [{file: back/api.yaml, replace: "key: items,", by: "key: items.json,"}]}
      - {name: web memory, edits: [{file: front/web.yaml, replace: "memory: 32Mi", by: "memory: 40Mi"}]}
    new: [volume key]
  - name: documentation during an outage
    commits:
      - {name: notes, edits: [{file: NOTES, by: "The API is down.\n"}]}
    open: [volume key]
  - name: a second fault
    commits:
      - {name: root user, edits: [{file: front/help.yaml, replace: "runAsUser: 65534", by: "runAsUser: 0"}]}
    new: [root user]
    open: [volume key]
  - name: a wrong fix
    commits:
      - {name: another key, edits: [{file: back/api.yaml, replace: items.json, by: items.txt}]}
    open: [volume key, root user]
  - name: the revert of the second fault
    commits: [{revert: root user}]
    open: [volume key]
  - name: the fix of the first fault
    commits:
      - {name: right key, edits: [{file: back/api.yaml, replace: "key: items.txt,", by: "key: items,"}]}
  - name: a fault that affects two websites
    commits:
      - {name: script path, edits: [{file: front/web.yaml, replace: "path: assets/app.js", by: "path: static/app.js"}]}
    new: [script path]
  - name: a second fault behind the same host
    commits:
      - name: service account
        edits:
          - {file: back/api.yaml, replace: "serviceAccountName: default", by: "serviceAccountName: api"}
    new: [service account]
    open: [script path]
  - name: the revert of the older fault, and a harmless change
    commits:
      - {revert: script path}
      - {name: help memory, edits: [{file: front/help.yaml, replace: "memory: 32Mi", by: "memory: 40Mi"}]}
    open: [service account]
  - name: a revert and a new fault in the same file
    commits:
      - {revert: service account}
      - name: required secret
        edits:
          - file: back/api.yaml
            replace: "          volumeMounts:"
            by: "          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: api, key: token}}}]\n          volumeMounts:"
    new: [required secret]
  - name: one commit with a fix and a new fault
    commits:
      - name: udp port
        edits:
          - {file: back/api.yaml, replace: "key: token}", by: "key: token, optional: true}"}
          - {file: front/help.yaml, replace: "protocol: TCP", by: "protocol: UDP"}
    new: [udp port]
  - name: a harmless change behind the same host
    commits:
      - {name: fewer pods, edits: [{file: front/web.yaml, replace: "replicas: 2", by: "replicas: 1"}]}
    open: [udp port]
  - name: a partial revert by hand
    commits:
      - {name: tcp port, edits: [{file: front/help.yaml, replace: "protocol: UDP", by: "protocol: TCP"}]}
  - name: two faults in one push
    commits:
      - {name: document root, edits: [{file: front/help.yaml, replace: "-h, /www", by: "-h, /etc"}]}
      - {name: program name, edits: [{file: back/api.yaml, replace: "[httpd,", by: "[lighttpd,"}]}
    new: [document root, program name]
  - name: the revert of one of them
    commits: [{revert: document root}]
    open: [program name]
  - name: the revert of the other, and a fault elsewhere
    commits:
      - {revert: program name}
      - {name: port name, edits: [{file: front/outlet.yaml, replace: "port: {name: http}", by: "port: {name: https}"}]}
    new: [port name]
  - name: a fault with its revert
    commits:
      - {name: zero replicas, edits: [{file: back/api.yaml, replace: "replicas: 1", by: "replicas: 0"}]}
      - {revert: zero replicas}
      - {name: api memory, edits: [{file: back/api.yaml, replace: "memory: 32Mi", by: "memory: 40Mi"}]}
    open: [port name]
  - name: the last revert, and a harmless change
    commits:
      - {revert: port name}
      - {name: farewell, edits: [{file: front/index.html, replace: Hello, by: Goodbye}]}
  - name: documentation afterwards
    commits:
      - {name: more notes, edits: [{file: NOTES, by: "Everything works.\n"}]}
