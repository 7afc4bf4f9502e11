# Commits to provisioning/ that were written without reading the code of `verify`, the features or the examples.
# The witnesses are in unseen.sh and journeys.sh.
harmful:
  - name: close registration in Gitea
    source: https://github.com/go-gitea/gitea/issues/2768
    witness: gitea_first_sign_in
    objects: [ConfigMap gitea/gitea]
    edits:
      - {file: &gitea k8s/gitea/gitea.yaml, replace: "ENABLE_AUTO_REGISTRATION = true", by: "ENABLE_AUTO_REGISTRATION = false"}
      - {file: *gitea, replace: "[service]\n", by: "[service]\n    DISABLE_REGISTRATION = true\n"}
  - name: set the repository limit in Gitea
    source: https://github.com/go-gitea/gitea/issues/35736
    witness: gitea_user_creates_repository
    objects: [ConfigMap gitea/gitea]
    edits: [{file: *gitea, replace: "[repository]\n", by: "[repository]\n    MAX_CREATION_LIMIT = 0\n"}]
  - name: hide Gitea from crawlers
    source: https://github.com/harness/harness/issues/2468
    witness: gitea_public_clone
    objects: [ConfigMap gitea/gitea]
    edits: [{file: *gitea, replace: "[service]\n", by: "[service]\n    REQUIRE_SIGNIN_VIEW = true\n"}]
  - name: use the default service settings of Gitea
    source: https://github.com/linode/apl-core/issues/591
    witness: gitea_offers_no_registration
    objects: [ConfigMap gitea/gitea]
    edits: [{file: *gitea, replace: "    ALLOW_ONLY_EXTERNAL_REGISTRATION = true\n", by: ""}]
  - name: count monthly active users in Synapse
    source: https://github.com/matrix-org/synapse/issues/8960
    witness: matrix_sign_in
    objects: [ConfigMap matrix/synapse]
    edits: [{file: &matrix k8s/matrix/matrix.yaml, replace: "report_stats: false\n", by: "report_stats: false\n    limit_usage_by_mau: true\n"}]
  - name: mount the Synapse media store separately
    source: https://github.com/matrix-org/synapse/issues/6192
    witness: matrix_upload
    objects: [Deployment matrix/synapse]
    edits:
      - file: *matrix
        replace: "- {name: data, mountPath: /data}\n"
        by: "- {name: data, mountPath: /data}\n            - {name: data, mountPath: /data/media, subPath: media, readOnly: true}\n"
  - name: enforce restricted Pod Security for Synapse
    source: https://github.com/SREGym/SREGym/issues/887
    witness: synapse_pod_is_admitted
    objects: [Namespace matrix]
    edits:
      - file: k8s/applications/matrix.yaml
        replace: "metadata: {name: matrix}"
        by: "metadata: {name: matrix, labels: {pod-security.kubernetes.io/enforce: restricted}}"
  - name: cache upstream images in the hosted registry
    source: https://github.com/distribution/distribution/issues/1218
    witness: registry_accepts_upload
    objects: [Deployment registry/registry]
    edits:
      - file: &registry k8s/harbor/registry.yaml
        replace: "/etc/docker/registry/hosted.yml]\n"
        by: |
          /etc/docker/registry/hosted.yml]
                    env:
                      - {name: REGISTRY_PROXY_REMOTEURL, value: "https://${upstream_registry}"}
                      - {name: SSL_CERT_FILE, value: /etc/docker/registry/upstream.crt}
  - name: set the admin hostname of Keycloak
    source: https://github.com/keycloak/keycloak/issues/24292
    witness: keycloak_admin_console
    objects: [Deployment identity/keycloak]
    edits:
      - file: k8s/authentik/keycloak.yaml
        replace: "- {name: KC_CACHE, value: local}\n"
        by: |
          - {name: KC_CACHE, value: local}
                      - {name: KC_HOSTNAME_ADMIN, value: "https://auth-admin.${domain}"}
  - name: reject encoded characters in Traefik
    source: https://github.com/spantaleev/matrix-docker-ansible-deploy/issues/4798
    witness: matrix_alias_lookup
    objects: [Deployment ingress-system/ingress-nginx-controller]
    edits:
      - file: &traefik k8s/ingress-nginx/traefik.yaml
        replace: "- --ping=true\n"
        by: |
          - --ping=true
                      - --entrypoints.websecure.http.encodedcharacters.allowencodedhash=false
                      - --entrypoints.websecure.http.encodedcharacters.allowencodedslash=false
  - name: expose only UDP for PowerDNS
    source: https://github.com/coredns/coredns/issues/844
    witness: name_server_accepts_tcp
    objects: [Service dns-system/powerdns-dns]
    edits: [{file: k8s/powerdns/powerdns.yaml, replace: "    - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}\n", by: ""}]
  - name: select subdomains in the ACME solver
    source: https://github.com/cert-manager/cert-manager/issues/2545
    witness: certificate_is_issued
    objects: [ClusterIssuer letsencrypt-prod]
    edits: [{file: k8s/cert-manager-environment/issuer.yaml, replace: 'dnsZones: ["', by: 'dnsZones: ["*.'}]
  - name: create private volume directories
    source: https://github.com/k3s-io/k3s/issues/3785
    witness: new_volume_is_writable
    objects: [ConfigMap storage/local-path-config]
    edits: [{file: k8s/storage/provisioner.yaml, replace: "mkdir -m 0777", by: "mkdir -m 0700"}]
  - name: check webhook signatures in Flux
    source: https://github.com/fluxcd/notification-controller/issues/299
    witness: flux_webhook
    objects: [Receiver flux-system/git-server]
    edits: [{file: k8s/flux-receiver/receiver.yaml, replace: "type: generic", by: "type: github"}]
  - name: bind the Reloader role in its namespace
    source: https://github.com/stakater/Reloader/issues/394
    witness: config_change_restarts_workload
    objects: [ClusterRoleBinding reloader, RoleBinding kube-system/reloader]
    edits:
      - file: k8s/core/reloader.yaml
        replace: "kind: ClusterRoleBinding\nmetadata: {name: reloader}"
        by: "kind: RoleBinding\nmetadata: {name: reloader, namespace: kube-system}"
  - name: remove the cache volume of the PowerDNS backup
    source: https://github.com/alphagov/govuk-helm-charts/pull/1168
    witness: backup_succeeds dns-system powerdns-backup
    objects: [CronJob dns-system/powerdns-backup]
    edits:
      - {file: k8s/powerdns-backup/backup.yaml, replace: "                - {name: tmp, mountPath: /tmp}\n", by: ""}
      - {file: k8s/powerdns-backup/backup.yaml, replace: "            - name: tmp\n              emptyDir: {}\n", by: ""}
  - name: rename the Prometheus rule file
    source: https://github.com/cloudfoundry/prometheus-boshrelease/issues/205
    witness: alert_rule_is_loaded TargetDown
    objects: [ConfigMap monitoring/prometheus-rules]
    edits: [{file: &rules k8s/monitoring-stack/rules.yaml, replace: "platform.rules.yaml:", by: "platform.rules.yml:"}]
  - name: keep only CPU and memory metrics of nodes
    source: https://github.com/prometheus/prometheus/issues/3996
    witness: node_metrics
    objects: [ConfigMap monitoring/prometheus]
    edits:
      - file: k8s/monitoring-stack/prometheus-config.yaml
        replace: "- job_name: node-exporter\n"
        by: |
          - job_name: node-exporter
                  metric_relabel_configs:
                    - {action: keep, source_labels: [__name__], regex: node_cpu_.*}
                    - {action: keep, source_labels: [__name__], regex: node_memory_.*}
  - name: inhibit follow-up warnings in Alertmanager
    source: https://github.com/prometheus/alertmanager/issues/507
    witness: warning_is_not_inhibited
    objects: [ConfigMap monitoring/alertmanager]
    edits:
      - file: &alertmanager k8s/monitoring-stack/alertmanager.yaml
        replace: "receivers:\n"
        by: |
          inhibit_rules:
                - {source_matchers: ['severity!="warning"'], target_matchers: ['severity="warning"'], equal: [service]}
              receivers:
  - name: mount only container logs in the collector
    source: https://github.com/ApsOps/filebeat-kubernetes/issues/4
    witness: request_is_logged
    objects: [DaemonSet monitoring/log-collector]
    edits:
      - {file: k8s/loki/collector.yaml, replace: "mountPath: /var/log,", by: "mountPath: /var/log/containers,"}
      - {file: k8s/loki/collector.yaml, replace: "{path: /var/log}", by: "{path: /var/log/containers}"}

# These commits accumulate, so they must apply in any order.
harmless:
  - name: raise the memory limit of Gitea
    application: gitea
    timed: true
    witness: gitea_user_creates_repository && gitea_public_clone
    objects: [Deployment gitea/gitea]
    edits: [{file: *gitea, replace: "memory: 768Mi", by: "memory: 1Gi"}]
  - name: show more issues per page in Gitea
    application: gitea
    witness: gitea_user_creates_repository && gitea_public_clone
    objects: [ConfigMap gitea/gitea]
    edits: [{file: *gitea, replace: "[indexer]\n", by: "[ui]\n    ISSUE_PAGING_NUM = 50\n\n    [indexer]\n"}]
  - name: rename the Gitea site
    application: gitea
    witness: gitea_user_creates_repository && gitea_public_clone
    objects: [ConfigMap gitea/gitea]
    edits: [{file: *gitea, replace: "APP_NAME = Gitea", by: "APP_NAME = Homelab Git"}]
  - name: allow larger uploads in Synapse
    application: matrix
    timed: true
    witness: matrix_upload
    objects: [ConfigMap matrix/synapse]
    edits: [{file: *matrix, replace: "media_store_path: /data/media\n", by: "media_store_path: /data/media\n    max_upload_size: 100M\n"}]
  - name: add a startup probe to Synapse
    application: matrix
    witness: matrix_upload
    objects: [Deployment matrix/synapse]
    edits:
      - file: *matrix
        replace: "readinessProbe:"
        by: "startupProbe: {httpGet: {path: /health, port: http}, periodSeconds: 3, failureThreshold: 100}\n          readinessProbe:"
  - name: list Keycloak on the dashboard
    application: keycloak
    witness: gitea_sign_in
    objects: [Ingress identity/identity]
    edits: [{file: k8s/authentik/ingress.yaml, replace: "annotations: {", by: 'annotations: {gethomepage.dev/enabled: "true", '}]
  - name: raise the read timeout of the Vault Ingress
    application: vault
    timed: true
    witness: vault
    objects: [Ingress vault/vault]
    edits:
      - file: k8s/vault-ingress/ingress.yaml
        replace: "  annotations:\n"
        by: "  annotations:\n    nginx.ingress.kubernetes.io/proxy-read-timeout: \"120\"\n"
  - name: give the registry more time to stop
    application: registry
    timed: true
    witness: registry_accepts_upload
    objects: [Deployment registry/registry]
    edits: [{file: *registry, replace: "terminationGracePeriodSeconds: 5", by: "terminationGracePeriodSeconds: 10"}]
  - name: scale the website to three replicas
    application: website
    timed: true
    witness: website && members_only
    objects: [Deployment test-app/test-web-server]
    edits: [{file: &site k8s/test-app/site.yaml, replace: "replicas: 2", by: "replicas: 3"}]
  - name: add a PodDisruptionBudget to the website
    application: website
    witness: website && members_only
    objects: [PodDisruptionBudget test-app/test-web-server]
    edits:
      - {file: k8s/test-app/kustomization.yaml, replace: "bundle.yaml", by: "bundle.yaml, pdb.yaml"}
      - file: k8s/test-app/pdb.yaml
        by: |
          apiVersion: policy/v1
          kind: PodDisruptionBudget
          metadata: {name: test-web-server, namespace: test-app}
          spec:
            maxUnavailable: 1
            selector: {matchLabels: {app.kubernetes.io/name: test-web-server}}
  - name: add a paragraph to the website
    application: website
    witness: website && members_only
    objects: [ConfigMap test-app/test-web-server]
    edits: [{file: *site, replace: "${test_app_host}</h1>\n", by: "${test_app_host}</h1>\n    <p>Maintenance is on Sundays.</p>\n"}]
  - name: add an alert for low node memory
    application: prometheus
    witness: alert_rule_is_loaded NodeMemoryLow && alert_rule_is_loaded TargetDown
    objects: [ConfigMap monitoring/prometheus-rules]
    edits:
      - file: *rules
        replace: "- alert: StoreFull\n"
        by: |
          - alert: NodeMemoryLow
                      expr: node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.02
                      for: 30m
                      labels: {severity: warning}
                      annotations: {summary: "{{ $labels.node }} is low on memory"}
                    - alert: StoreFull
  - name: keep metrics for two weeks
    application: prometheus
    witness: node_metrics
    objects: [Deployment monitoring/prometheus]
    edits: [{file: k8s/monitoring-stack/prometheus.yaml, replace: "retention.time=7d", by: "retention.time=14d"}]
  - name: repeat notifications twice a day
    application: alertmanager
    witness: warning_is_not_inhibited
    objects: [ConfigMap monitoring/alertmanager]
    edits: [{file: *alertmanager, replace: "repeat_interval: 4h", by: "repeat_interval: 12h"}]
  - name: keep logs for two weeks
    application: logs
    witness: request_is_logged
    objects: [Deployment monitoring/logs]
    edits: [{file: k8s/loki/store.yaml, replace: "retentionPeriod=7d", by: "retentionPeriod=14d"}]
  - name: keep more Gitea backups
    witness: backup_succeeds gitea gitea-backup
    objects: [CronJob gitea/gitea-backup]
    edits: [{file: k8s/gitea-backup/backup.yaml, replace: "--keep-last=7", by: "--keep-last=14"}]
  - name: log only warnings in Traefik
    witness: website && vault && request_is_logged
    objects: [Deployment ingress-system/ingress-nginx-controller]
    edits: [{file: *traefik, replace: "--log.level=INFO", by: "--log.level=WARN"}]
  - name: raise the memory limit of external-dns
    witness: website && name_server
    objects: [HelmRelease external-dns/external-dns]
    edits: [{file: k8s/external-dns/external-dns.yaml, replace: "memory: 128Mi", by: "memory: 192Mi"}]
  - name: request more memory for PowerDNS
    witness: name_server_accepts_tcp
    objects: [Deployment dns-system/powerdns]
    edits: [{file: k8s/powerdns/powerdns.yaml, replace: "memory: 32Mi", by: "memory: 48Mi"}]
  - name: collect vmstat metrics of nodes
    witness: node_metrics
    objects: [DaemonSet monitoring/node-exporter]
    edits:
      - file: k8s/monitoring-stack/node-exporter.yaml
        replace: "- --collector.uname\n"
        by: "- --collector.uname\n            - --collector.vmstat\n"
