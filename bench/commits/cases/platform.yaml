# Commits to the lab's own repository, provisioning/. The witnesses are in journeys.sh.
harmful:
  - name: an Ingress without the path of the callback
    source: https://github.com/matrix-org/synapse/issues/8154
    witness: matrix_sign_in
    edits:
      - file: k8s/matrix/matrix.yaml
        replace: &synapse "- {path: /, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}"
        by: |-
          - {path: /_matrix, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}
                    - {path: /health, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}
  - name: a root URL without TLS
    source: https://github.com/go-gitea/gitea/issues/19259
    witness: gitea_sign_in
    edits: [{file: k8s/gitea/gitea.yaml, replace: "ROOT_URL = https:", by: "ROOT_URL = http:"}]
  - name: a public URL that is the server name
    source: https://github.com/matrix-org/synapse/issues/15540
    witness: matrix_sign_in
    edits:
      - {file: k8s/matrix/matrix.yaml, replace: "public_baseurl: https://${matrix_host}/", by: "public_baseurl: https://${domain}/"}
  - name: a listener that distrusts its proxy
    source: https://github.com/matrix-org/synapse/issues/9680
    witness: matrix_sign_in
    edits: [{file: k8s/matrix/matrix.yaml, replace: "x_forwarded: true", by: "x_forwarded: false"}]
  - name: a scope that the client lacks
    source: https://github.com/keycloak/keycloak/issues/8751
    witness: matrix_sign_in
    edits: [{file: k8s/matrix/matrix.yaml, replace: "scopes: [openid,", by: "scopes: [openid,entitlements,"}]
  - name: another key of the Secret as the client secret
    source: https://github.com/Procempa/meteor-keycloak-auth/issues/3
    witness: gitea_sign_in
    edits:
      - {file: k8s/gitea/gitea.yaml, replace: "gitea-oauth-client-secret, key: secret}", by: "gitea-oauth-client-secret, key: key}"}
  - name: a forge without Git over HTTP
    source: https://github.com/nix-community/buildbot-nix/issues/360
    witness: git_push
    edits: [{file: k8s/gitea/gitea.yaml, replace: "[repository]\n", by: "[repository]\n    DISABLE_HTTP_GIT = true\n"}]
  - name: a limit of one megabyte for a push
    source: https://github.com/go-gitea/gitea/issues/21717
    witness: git_push
    edits:
      - file: k8s/gitea/gitea.yaml
        replace: &issuer "annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}"
        # Traefik applies the limit only to what it buffers.
        by: |-
          annotations:
              cert-manager.io/cluster-issuer: letsencrypt-prod
              nginx.ingress.kubernetes.io/proxy-request-buffering: "on"
              nginx.ingress.kubernetes.io/proxy-body-size: 1m
  - name: a provider whose own address has a path
    source: https://github.com/keycloak/keycloak/issues/33980
    witness: gitea_sign_in
    edits: [{file: k8s/authentik/keycloak.yaml, replace: "${identity_origin}", by: "${identity_origin}/auth"}]
  - name: a provider that is routed below a path
    source: https://github.com/helm/charts/issues/4066
    witness: gitea_sign_in
    edits: [{file: k8s/authentik/ingress.yaml, replace: "{path: /,", by: "{path: /keycloak,"}]
  - name: a guard with the former prefix of annotations
    source: https://github.com/kubernetes/ingress-nginx/issues/2096
    witness: members_only
    edits: [{file: k8s/test-app/site.yaml, replace: nginx.ingress.kubernetes.io/auth-url, by: ingress.kubernetes.io/auth-url}]
  - name: an ingress controller that watches one namespace
    source: https://github.com/kgateway-dev/kgateway/issues/476
    witness: website
    edits:
      - file: k8s/ingress-nginx/traefik.yaml
        replace: &provider "- --providers.kubernetesingressnginx=true"
        by: |-
          - --providers.kubernetesingressnginx=true
                      - --providers.kubernetesingressnginx.watchnamespace=ingress-system
  - name: TLS sent to the controller's plain port
    source: https://github.com/kubernetes/ingress-nginx/issues/918
    witness: website
    edits: [{file: k8s/ingress-nginx/traefik.yaml, replace: "port: 443, targetPort: https", by: "port: 443, targetPort: http"}]
  - name: a filter of external-dns that no Ingress passes
    source: https://github.com/hmcts/cnp-flux-config/pull/18834
    witness: website
    edits:
      - file: k8s/external-dns/external-dns.yaml
        replace: &targets "- --force-default-targets"
        by: "- --force-default-targets\n      - --annotation-filter=kubernetes.io/ingress.class=nginx"
  - name: a name server that listens on loopback
    source: https://github.com/aws/aws-app-mesh-controller-for-k8s/issues/79
    witness: name_server
    edits: [{file: k8s/powerdns/pdns.conf, replace: local-address=0.0.0.0, by: local-address=127.0.0.1}]
  - name: plain requests to a backend with TLS
    source: https://github.com/hashicorp/vault/issues/17002
    witness: vault
    edits: [{file: k8s/vault-ingress/ingress.yaml, replace: "    nginx.ingress.kubernetes.io/backend-protocol: HTTPS\n", by: ""}]
  - name: the registry's API routed to another server
    source: https://github.com/goharbor/harbor/issues/4499
    witness: registry
    edits: [{file: k8s/harbor/ingress.yaml, replace: "port: {name: hosted}", by: "port: {name: http}"}]

harmless:
  - name: an Ingress that lists the callback's path too
    scenarios: true
    edits:
      - file: k8s/matrix/matrix.yaml
        replace: *synapse
        by: |-
          - {path: /, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}
                    - {path: /_matrix, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}
                    - {path: /_synapse/client, pathType: Prefix, backend: {service: {name: synapse, port: {name: http}}}}
  - name: a root URL without its last slash
    scenarios: true
    edits: [{file: k8s/gitea/gitea.yaml, replace: "ROOT_URL = https://${gitea_host}/", by: "ROOT_URL = https://${gitea_host}"}]
  - name: a limit of a gigabyte for a push
    edits:
      - file: k8s/gitea/gitea.yaml
        replace: *issuer
        by: |-
          annotations:
              cert-manager.io/cluster-issuer: letsencrypt-prod
              nginx.ingress.kubernetes.io/proxy-body-size: 1024m
  - name: an ingress controller that watches Ingresses without a class
    scenarios: true
    edits:
      - file: k8s/ingress-nginx/traefik.yaml
        replace: *provider
        by: |-
          - --providers.kubernetesingressnginx=true
                      - --providers.kubernetesingressnginx.watchingresswithoutclass=true
  - name: a filter of external-dns that every Ingress passes
    scenarios: true
    edits:
      - file: k8s/external-dns/external-dns.yaml
        replace: *targets
        by: "- --force-default-targets\n      - --annotation-filter=visibility!=private"
