server_url: {{ url }}
{# Without a port of its own, it is behind the VPS' proxy. -#}
listen_addr: {{ "%s:%d" % (lab.inventory.lab.vps_public, port) if port else "127.0.0.1:8443" }}
metrics_listen_addr: 127.0.0.1:9090
grpc_listen_addr: 127.0.0.1:50443
unix_socket: /run/headscale/headscale.sock
tls_cert_path: /etc/headscale/tls.crt
tls_key_path: /etc/headscale/tls.key
noise: {private_key_path: /var/lib/headscale/noise_private.key}
prefixes: {v4: {{ addresses }}, allocation: sequential}
database:
  type: sqlite
  sqlite: {path: /var/lib/headscale/db.sqlite}
policy: {mode: file, path: /etc/headscale/policy.json}
dns: {magic_dns: false, override_local_dns: false}
# No traffic leaves the lab: only the embedded DERP relay, no Tailscale DERP map, log uploads or update checks.
derp:
  server:
    enabled: true
    region_id: 999
    region_code: lab
    region_name: lab
    stun_listen_addr: {{ lab.inventory.lab.vps_public }}:3478
    private_key_path: /var/lib/headscale/derp_private.key
    automatically_add_embedded_derp_region: true
    ipv4: {{ lab.inventory.lab.vps_public }}
  urls: []
  auto_update_enabled: false
logtail: {enabled: false}
disable_check_updates: true
