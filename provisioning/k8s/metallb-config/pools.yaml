apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: ingress-pool, namespace: metallb-system}
spec:
  addresses: [10.0.3.2/32]
  autoAssign: false
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: dns-pool, namespace: metallb-system}
spec:
  addresses: [10.0.3.3/32]
  autoAssign: false
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: services-pool, namespace: metallb-system}
spec:
  addresses: [10.0.3.4-10.0.3.20]
  autoAssign: true
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: l2-advertisement, namespace: metallb-system}
spec:
  ipAddressPools: [ingress-pool, dns-pool, services-pool]
  interfaces: ["${node_interface}"]
