# The tunnel needs NET_ADMIN and the node's TUN device.
apiVersion: v1
kind: Namespace
metadata: {name: media, labels: {pod-security.kubernetes.io/enforce: privileged}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: qbittorrent}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: media}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ${storage_class}
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: qbittorrent}
data:
  # The firewall comes first, and outlives this program: it belongs to the pod.
  tunnel.sh: |
    set -eu
    gateway=$(ip route | awk '$1 == "default" {print $3}')
    for tables in iptables ip6tables; do
      $tables -P OUTPUT DROP
      $tables -F OUTPUT
      $tables -A OUTPUT -o lo -j ACCEPT
      $tables -A OUTPUT -o wg0 -j ACCEPT
    done
    iptables -A OUTPUT -d ${vpn_server} -p udp --dport ${vpn_port} -j ACCEPT
    iptables -A OUTPUT -p tcp --sport 8080 -m conntrack --ctdir REPLY -j ACCEPT
    for outside in ${vpn_server} ${pod_network}; do ip route replace $outside via $gateway; done

    wireguard-go -f wg0 &
    trap 'kill $!' TERM
    until [ -S /var/run/wireguard/wg0.sock ]; do kill -0 $!; sleep 0.1; done
    wg set wg0 private-key /keys/private-key \
      peer ${vpn_public_key} endpoint ${vpn_server}:${vpn_port} allowed-ips 0.0.0.0/0 persistent-keepalive 25
    ip address add ${vpn_address} dev wg0
    ip link set wg0 up
    for half in 0.0.0.0/1 128.0.0.0/1; do ip route add $half dev wg0; done
    wait
  # It finds peers only by trackers. Whoever reaches its page has passed the login.
  qBittorrent.conf: |
    [LegalNotice]
    Accepted=true
    [BitTorrent]
    Session\DefaultSavePath=/media/downloads
    Session\Interface=wg0
    Session\InterfaceName=wg0
    Session\DHTEnabled=false
    Session\LSDEnabled=false
    Session\PeXEnabled=false
    [Network]
    PortForwardingEnabled=false
    [Preferences]
    Connection\ResolvePeerCountries=false
    WebUI\Port=8080
    WebUI\UseUPnP=false
    WebUI\LocalHostAuth=false
    WebUI\AuthSubnetWhitelistEnabled=true
    WebUI\AuthSubnetWhitelist=${pod_network}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: qbittorrent, labels: &labels {app.kubernetes.io/name: qbittorrent}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {fsGroup: 1000}
      # The cluster's DNS would pass the names of trackers on from the home address.
      dnsPolicy: None
      dnsConfig: {nameservers: ["${vpn_resolver}"]}
      initContainers:
        - name: tunnel
          image: ${image_wireguard}
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          command: [/bin/sh, /settings/tunnel.sh]
          startupProbe: {exec: &routed {command: [/bin/sh, -c, "ip route | grep -q '^128.0.0.0/1 dev wg0'"]}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 30}
          livenessProbe: {exec: *routed, periodSeconds: 60, timeoutSeconds: 10}
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 256Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL], add: [NET_ADMIN]}}
          volumeMounts:
            - {name: settings, mountPath: /settings}
            - {name: keys, mountPath: /keys}
            - {name: tun, mountPath: /dev/net/tun}
      containers:
        - name: qbittorrent
          image: ${image_qbittorrent_nox}
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -euc
            - |
              mkdir -p /config/qBittorrent/config
              cp /settings/qBittorrent.conf /config/qBittorrent/config/
              exec qbittorrent-nox --profile=/config
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 48Mi}, limits: {memory: 512Mi}}
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /settings}
            - {name: config, mountPath: /config}
            - {name: media, mountPath: /media}
      volumes:
        - {name: settings, configMap: {name: qbittorrent}}
        - {name: keys, secret: {secretName: wireguard}}
        - {name: tun, hostPath: {path: /dev/net/tun, type: CharDevice}}
        - {name: config, persistentVolumeClaim: {claimName: qbittorrent}}
        - {name: media, persistentVolumeClaim: {claimName: media}}
---
apiVersion: v1
kind: Service
metadata: {name: qbittorrent}
spec:
  selector: {app.kubernetes.io/name: qbittorrent}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: qbittorrent
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["qbittorrent.${domain}"], secretName: qbittorrent-tls}]
  rules:
    - host: qbittorrent.${domain}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: qbittorrent, port: {name: http}}}}
