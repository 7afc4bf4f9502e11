"""Argo CD and Longhorn on kubeadm, with Calico's own addresses, MetalLB, ingress-nginx and HTTP-01."""

from tests.apiserver.shapes.cluster import DOMAIN, condition, secret_variable

ARGO, LONGHORN, METALLB = "argoproj.io/v1alpha1", "longhorn.io/v1beta2", "metallb.io/v1beta1"
RBAC = "rbac.authorization.k8s.io"
INGRESS = "192.0.2.200"


def install(cluster, version):
    cluster.pod_prefix = "172.16"
    system, minor = "Ubuntu 24.04.1 LTS", int(version.split(".")[1])
    cluster.node(
        "master",
        "192.0.2.30",
        system=system,
        kubelet=version,
        control_plane=True,
        tainted=True,
        pod_range=False,
    )
    cluster.node("one", "192.0.2.31", system=system, kubelet=version)
    cluster.node("two", "192.0.2.32", "198.51.100.32", system=system, kubelet=f"v1.{minor - 1}.5")
    for add in (_network, _longhorn, _argo):
        add(cluster)
    cluster.secret("cloud/nextcloud-database", "password")
    password = {"env": [secret_variable("DATABASE_PASSWORD", "nextcloud-database", "password")]}
    for name, mode, container in (("nextcloud", "ReadWriteMany", password), ("wiki", "ReadWriteOnce", {})):
        place = f"cloud/{name}"
        cluster.claim(place, "longhorn", mode)
        cluster.workload(place, f"apps/{name}", port=8080, claim=name, container=container)
        cluster.certificate(place, f"{name}.{DOMAIN}")
        cluster.ingress(place, "nginx", INGRESS, 8080, secret=name)
        state = {"state": "attached", "robustness": "healthy"}
        cluster.create(LONGHORN, "Volume", f"longhorn-system/pvc-{name}", state, spec={"numberOfReplicas": 2})
        synced = {"sync": {"status": "Synced"}, "health": {"status": "Healthy"}}
        source = {"repoURL": f"https://git.{DOMAIN}/me/home.git", "path": name}
        cluster.create(
            ARGO, "Application", f"argocd/{name}", synced, spec={"project": "default", "source": source}
        )


def _network(cluster):
    settings = {
        "ClusterConfiguration": "controlPlaneEndpoint: 192.0.2.29:6443\nnetworking:\n  podSubnet: 10.42.0.0/16\n"
    }
    cluster.create("v1", "ConfigMap", "kube-system/kubeadm-config", data=settings)
    cluster.workload("kube-system/calico-node", "calico/node", kind="DaemonSet")
    cluster.workload(
        "kube-system/coredns", "coredns/coredns", replicas=2, port=53, labels={"k8s-app": "kube-dns"}
    )
    cluster.define(METALLB, "IPAddressPool L2Advertisement")
    cluster.workload("metallb-system/speaker", "metallb/speaker", kind="DaemonSet")
    addresses = ["192.0.2.200-192.0.2.220", "2001:db8::/120"]
    cluster.create(METALLB, "IPAddressPool", "metallb-system/lan", spec={"addresses": addresses})
    cluster.create(METALLB, "L2Advertisement", "metallb-system/lan", spec={})
    labels = {"app.kubernetes.io/name": "ingress-nginx", "app.kubernetes.io/component": "controller"}
    cluster.workload(
        "ingress-nginx/controller", "ingress-nginx/controller", port=443, labels=labels, address=INGRESS
    )
    cluster.ingress_class("nginx", "k8s.io/ingress-nginx", default=False)
    cluster.cert_manager({"http01": {"ingress": {"ingressClassName": "nginx"}}})
    cluster.define("bitnami.com/v1alpha1", "SealedSecret")
    cluster.workload("kube-system/sealed-secrets", "bitnami/sealed-secrets-controller")


def _longhorn(cluster):
    cluster.define(LONGHORN, "Volume InstanceManager")
    cluster.storage_class("longhorn", "driver.longhorn.io")
    cluster.storage_class("longhorn-static", "driver.longhorn.io", default=False)
    cluster.workload(
        "longhorn-system/longhorn-manager", "longhornio/longhorn-manager", kind="DaemonSet", port=9500
    )
    cluster.workload("longhorn-system/csi-provisioner", "longhornio/csi-provisioner")
    container = {"name": "instance-manager", "image": f"registry.{DOMAIN}/longhornio/instance-manager:1.2.3"}
    for node in cluster.nodes:
        place, labels = f"longhorn-system/instance-manager-{node}", {"longhorn.io/node": node}
        labels["longhorn.io/component"] = "instance-manager"
        state = {"currentState": "running", "conditions": [condition("Ready")]}
        manager = cluster.create(LONGHORN, "InstanceManager", place, state, spec={"nodeID": node})
        cluster.pod(place, {"containers": [container], "restartPolicy": "Never"}, node, labels, manager)
        cluster.guard(place, labels)


def _argo(cluster):
    cluster.define(ARGO, "Application AppProject")
    cluster.create(ARGO, "AppProject", "argocd/default", spec={})
    cluster.create("v1", "ServiceAccount", "argocd/controller")
    account = {"serviceAccountName": "controller"}
    cluster.workload("argocd/application-controller", "argoproj/argocd", kind="StatefulSet", pod=account)
    cluster.workload("argocd/argocd-server", "argoproj/argocd", port=8080)
    cluster.create(
        f"{RBAC}/v1",
        "ClusterRoleBinding",
        "argocd-controller",
        roleRef={"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
        subjects=[{"kind": "ServiceAccount", "namespace": "argocd", "name": "controller"}],
    )
