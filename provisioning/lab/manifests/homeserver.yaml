server_name: {{ inventory.cluster.domain }}
public_baseurl: https://{{ host }}/
report_stats: false
pid_file: /tmp/homeserver.pid
log_config: /etc/synapse/log.yaml
listeners:
  - {port: 8008, type: http, tls: false, x_forwarded: true, bind_addresses: ["0.0.0.0"], resources: [{names: [client]}]}
database: {name: sqlite3, args: {database: /data/homeserver.db}}
media_store_path: /data/media
signing_key_path: /etc/synapse-secrets/signing/signing.key
macaroon_secret_key_path: /etc/synapse-secrets/macaroon/secret
registration_shared_secret_path: /etc/synapse-secrets/registration/secret
# No federation, and no registration without the identity provider.
trusted_key_servers: []
federation_domain_whitelist: []
enable_registration: false
# Passwords of a lab are random, and each removal of an account hashes one.
bcrypt_rounds: 4
# All clients have the same source address, that of the VPS or of the ingress controller.
rc_login:
  address: {per_second: 50, burst_count: 200}
  account: {per_second: 50, burst_count: 200}
  failed_attempts: {per_second: 50, burst_count: 200}
rc_registration: {per_second: 50, burst_count: 200}
rc_profile: {per_second: 50, burst_count: 200}
oidc_providers:
  - idp_id: {{ provider }}
    idp_name: Platform
    issuer: {{ issuer }}
    discover: true
    client_id: {{ party.client_id }}
    client_secret_path: /etc/synapse-secrets/client/client_secret
    scopes: {{ party.scopes | list | tojson }}
    allow_existing_users: true
    enable_registration: true
    user_mapping_provider:
      config:
        localpart_template: {% raw %}"{{ user.{% endraw %}{{ party.username_claim }}{% raw %} }}"{% endraw %}

        display_name_template: {% raw %}"{{ user.name }}"{% endraw %}

        email_template: {% raw %}"{{ user.email }}"{% endraw %}

