"""A cloud's cluster: no control-plane node, no range for the pods of a node, two default classes, and little on it."""


def install(cluster, version):
    cluster.pod_prefix = "10.0"
    for number in (1, 2):
        addresses = (f"198.51.100.{number}", f"198.51.100.10{number}")
        name, kubelet = (
            f"ip-198-51-100-{number}.compute.internal",
            f"{version.rpartition('.')[0]}.1-eks-4f2d1",
        )
        cluster.node(name, *addresses, system="Bottlerocket OS 1.32.0", kubelet=kubelet, pod_range=False)
    cluster.create(
        "v1", "ConfigMap", "kube-system/kube-proxy-config", data={"config": "clusterCIDR: 10.0.0.0/16\n"}
    )
    cluster.workload("kube-system/aws-node", "amazon-k8s-cni", kind="DaemonSet")
    cluster.workload(
        "kube-system/coredns", "eks/coredns", replicas=2, port=53, labels={"k8s-app": "kube-dns"}
    )
    cluster.workload("kube-system/rule-evaluator", "cloud/rule-evaluator", replicas=0)
    for name in ("gp2", "gp3"):
        cluster.storage_class(name, "ebs.csi.aws.com")
    token = {
        "token-id": "abcdef",
        "token-secret": "0123456789abcdef",
        "usage-bootstrap-authentication": "true",
    }
    place = "kube-system/bootstrap-token-abcdef"
    cluster.create("v1", "Secret", place, type="bootstrap.kubernetes.io/token", stringData=token)
    cluster.cert_manager({"http01": {"ingress": {}}})
    cluster.define("external-secrets.io/v1", "SecretStore ExternalSecret", "ClusterSecretStore")
    cluster.workload("external-secrets/external-secrets", "external-secrets/external-secrets")
    cluster.workload("shop/web", "apps/web", replicas=2, port=8080, address="203.0.113.7")
