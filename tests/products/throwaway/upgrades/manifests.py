"""The manifests and features of the applications. NAME stands for the name of a case."""

from __future__ import annotations

_ROUTE = """\
apiVersion: v1
kind: Service
metadata: {name: NAME}
spec:
  selector: {app: NAME}
  ports: [{name: http, port: 80, targetPort: 8080}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: NAME}
spec:
  ingressClassName: traefik
  rules:
    - host: NAME.home.example
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: NAME, port: {name: http}}}}]
---
"""
_PVC = """\
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
"""
_POD = """\
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      enableServiceLinks: false
      securityContext: {runAsUser: 999}
      initContainers: []
      containers:
        - name: main
          image: clusterspec.lab/IMAGE
          env: []
          readinessProbe: {tcpSocket: {port: PORT}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /data}]
"""
_DEPLOYMENT = f"""\
apiVersion: apps/v1
kind: Deployment
metadata: {{name: server}}
spec:
  strategy: {{type: Recreate}}
{_POD}      volumes: [{{name: data, persistentVolumeClaim: {{claimName: data}}}}]
"""
_STATEFUL_SET = f"""\
apiVersion: apps/v1
kind: StatefulSet
metadata: {{name: server}}
spec:
  serviceName: NAME
{_POD}  volumeClaimTemplates:
    - metadata: {{name: data}}
      spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}}}
"""
_PORTS = {"postgres": "5432", "mariadb": "3306", "redis": "6379"}
GITEA = f"""{_ROUTE}{_PVC}\
apiVersion: v1
kind: Secret
metadata: {{name: alice}}
stringData: {{password: correct-horse-battery}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: server}}
spec:
  strategy: {{type: Recreate}}
  selector: {{matchLabels: {{app: NAME}}}}
  template:
    metadata: {{labels: {{app: NAME}}}}
    spec:
      enableServiceLinks: false
      securityContext: {{runAsUser: 1000}}
      containers:
        - name: main
          image: clusterspec.lab/gitea:v1.25.4
          env:
            - {{name: GITEA_WORK_DIR, value: /data}}
            - {{name: REPOSITORY_ROOT, value: /data/repositories}}
            - {{name: PASSWORD, valueFrom: {{secretKeyRef: {{name: alice, key: password}}}}}}
          command:
            - sh
            - -ec
            - |
              printf '%s\\n' RUN_USER=git '[server]' HTTP_PORT=8080 DISABLE_SSH=true OFFLINE_MODE=true \\
                '[database]' DB_TYPE=sqlite3 SQLITE_JOURNAL_MODE=WAL '[security]' INSTALL_LOCK=true \\
                '[oauth2]' ENABLED=false '[indexer]' ISSUE_INDEXER_TYPE=db '[cron.update_checker]' ENABLED=false \\
                '[repository]' SCRIPT_TYPE=sh "ROOT=$REPOSITORY_ROOT" > /tmp/app.ini
              if [ ! -d /data/data ]; then
                gitea -c /tmp/app.ini migrate
                gitea -c /tmp/app.ini admin user create --username alice --password "$PASSWORD" \\
                  --email alice@home.example --must-change-password=false
              fi
              exec gitea -c /tmp/app.ini web
          readinessProbe: {{httpGet: {{path: /api/healthz, port: 8080}}, periodSeconds: 2, timeoutSeconds: 5}}
          volumeMounts: [{{name: data, mountPath: /data}}]
      volumes: [{{name: data, persistentVolumeClaim: {{claimName: data}}}}]
"""
WEBSITE = f"""{_ROUTE}\
apiVersion: apps/v1
kind: Deployment
metadata: {{name: server}}
spec:
  replicas: 1
  selector: {{matchLabels: {{app: NAME}}}}
  template:
    metadata: {{labels: {{app: NAME}}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: clusterspec.lab/busybox:1.35.0
          command: [sh, -c, 'echo "$TITLE" > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
          env: [{{name: TITLE, value: Notes}}]
          readinessProbe: {{tcpSocket: {{port: 8080}}, periodSeconds: 2}}
"""

WEBSITE_FEATURE = """\
@conformance
Feature: NAME is served

  @id:NAME-answers
  Scenario: A visitor gets the page
    When an anonymous user sends GET to "http://NAME.home.example/"
    Then the response body contains "Notes"
"""
NOTES_FEATURE = '''\
@conformance
Feature: NAME keeps the notes

  @id:NAME-keeps-notes @canary
  Scenario: An old note is still there
    Given the base URL is "http://NAME.home.example"

    Given the canary is created once
    When an anonymous user sends POST to "/cgi-bin/notes" with the text:
      """
      canary-{unique}
      """
    Then the response status is 200

    When the canary is checked in every run
    And an anonymous user sends GET to "/cgi-bin/notes"
    Then the response status is 200
    And the response body contains "canary-{unique}"
'''
GITEA_FEATURE = '''\
@conformance
Feature: NAME keeps the repositories

  @id:NAME-keeps-repositories @canary
  Scenario: An old repository is still readable
    Given the base URL is "http://NAME.home.example"
    And "NAME" uses basic authentication

    Given the canary is created once
    When she sends POST to "/api/v1/user/repos" with the JSON:
      """
      {"name": "notes", "description": "canary-{unique}", "auto_init": true}
      """
    Then the response status is 201

    When the canary is checked in every run
    And she sends GET to "/api/v1/repos/alice/notes/raw/README.md"
    Then the response status is 200
    And the response body contains "canary-{unique}"
'''
GITEA_USER = """
[throwaway.credentials.NAME]
kubernetes_secret = { namespace = "NAME", name = "alice", key = "password" }

[credentials.NAME]
environment = "PRODUCTION_PASSWORD"

[users.NAME]
username = "alice"
password_credential = "NAME"
hosts = ["http://NAME.home.example"]
"""

KUSTOMIZATION = """\
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: NAME, namespace: flux-system}
spec:
  interval: 1h
  timeout: 10m
  path: ./apps/NAME
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
"""
HELM_RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: NAME}
spec:
  interval: 1h
  chart:
    spec:
      chart: ./charts/NAME
      sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}
  values: VALUES
"""
APPLICATION = """\
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: NAME, namespace: argocd, finalizers: [resources-finalizer.argocd.argoproj.io]}
spec:
  project: default
  source: {repoURL: "git@forge.example:home/argo.git", targetRevision: main, path: SOURCE}
  destination: {server: "https://kubernetes.default.svc", namespace: NAME}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true]
"""


def build_database(image: str, *, is_stateful_set: bool = False) -> str:
    """Return the manifests of a database with its volume and its route."""
    workload = _STATEFUL_SET if is_stateful_set else _PVC + _DEPLOYMENT
    return _ROUTE + workload.replace("IMAGE", image).replace("PORT", _PORTS[image.partition(":")[0]])
