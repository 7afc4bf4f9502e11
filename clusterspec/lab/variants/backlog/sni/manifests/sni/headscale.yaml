# Headscale behind the VPS' proxy, in a lab without a tailnet: nothing joins it.
server_url: https://{{ name }}
listen_addr: {{ address }}
metrics_listen_addr: 127.0.0.1:9090
grpc_listen_addr: 127.0.0.1:50443
unix_socket: /run/headscale/headscale.sock
tls_cert_path: /etc/nginx/own_sites.crt
tls_key_path: /etc/nginx/own_sites.key
noise: {private_key_path: /var/lib/headscale/noise_private.key}
prefixes: {v4: 100.64.0.0/10}
database:
  type: sqlite
  sqlite: {path: /var/lib/headscale/db.sqlite}
dns: {magic_dns: false, override_local_dns: false}
# No traffic leaves the lab: only the embedded DERP relay, no Tailscale DERP map, log uploads or update checks.
derp:
  server:
    enabled: true
    region_id: 999
    stun_listen_addr: 127.0.0.1:3478
    private_key_path: /var/lib/headscale/derp_private.key
    automatically_add_embedded_derp_region: true
  urls: []
  auto_update_enabled: false
logtail: {enabled: false}
disable_check_updates: true
