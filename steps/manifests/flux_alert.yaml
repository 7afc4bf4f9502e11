{# A website that keeps the messages of Flux, and an Alert about the Kustomizations of this namespace. #}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {app: {{ name }}}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
    - name: website
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command:
        - /bin/sh
        - -c
        - |
          mkdir -p /tmp/www/cgi-bin
          touch /tmp/www/received
          cat > /tmp/www/cgi-bin/take <<'END'
          #!/bin/sh
          { cat; echo; } >> /tmp/www/received
          printf 'Content-Type: text/plain\n\n'
          END
          chmod +x /tmp/www/cgi-bin/take
          exec httpd -f -p {{ port }} -h /tmp/www
      readinessProbe: {httpGet: {path: /received, port: {{ port }}}, periodSeconds: 1}
      resources: {requests: {cpu: 10m, memory: 4Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: {{ name }}}
spec:
  selector: {app: {{ name }}}
  ports: [{port: 80, targetPort: {{ port }}}]
---
apiVersion: {{ version }}
kind: Provider
metadata: {name: {{ name }}}
spec:
  type: generic
  address: http://{{ name }}.{{ namespace }}.svc/cgi-bin/take
---
apiVersion: {{ version }}
kind: Alert
metadata: {name: {{ name }}}
spec:
  providerRef: {name: {{ name }}}
  eventSeverity: error
  eventSources: [{kind: Kustomization, name: "*"}]
