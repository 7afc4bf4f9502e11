{% set oldest = inventory.cluster.kubernetes_version.startswith("v1.30.") -%}
apiVersion: kubeadm.k8s.io/{{ "v1beta3" if oldest else "v1beta4" }}
kind: InitConfiguration
localAPIEndpoint:
  advertiseAddress: {{ host.address }}
  bindPort: 6443
nodeRegistration:
  name: {{ host.name }}
  criSocket: unix:///run/containerd/containerd.sock
---
apiVersion: kubeadm.k8s.io/{{ "v1beta3" if oldest else "v1beta4" }}
kind: ClusterConfiguration
clusterName: {{ inventory.cluster.name }}
kubernetesVersion: {{ inventory.cluster.kubernetes_version }}
certificatesDir: {{ certificates }}
{{ "featureGates: {PublicKeysECDSA: true}" if oldest else "encryptionAlgorithm: ECDSA-P256" }}
controlPlaneEndpoint: "{{ inventory.vips.api }}:6443"
networking:
  podSubnet: {{ inventory.cluster.pod_network }}
  serviceSubnet: {{ inventory.cluster.service_network }}
apiServer:
  certSANs: ["{{ inventory.vips.api }}", "{{ host.address }}", "127.0.0.1"]
