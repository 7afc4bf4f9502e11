apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: letsencrypt-prod}
spec:
  acme:
    # The switch between the ACME environments: the issuer keeps its name and its account key.
    server: ${acme_directory}
    caBundle: ${acme_authority}
    privateKeySecretRef: {name: letsencrypt-prod-key}
    solvers:
      - selector: {dnsZones: ["${domain}"]}
        dns01:
          rfc2136:
            nameserver: ${dns_vip}:53
            tsigKeyName: ${tsig_key_name}
            tsigAlgorithm: HMACSHA256
            tsigSecretSecretRef: {name: powerdns-tsig, key: TSIG_KEY}
