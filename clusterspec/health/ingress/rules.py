"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NO_INGRESS_CLASS = Rule(
    "NoIngressClass",
    summary="An Ingress names no class, and no controller serves such an Ingress.",
    remediation="Set its ingressClassName.",
    failing="ingress-nginx watches only its own class, and an Ingress names none.",
    harmless="The controller has the option `--watch-ingress-without-class`.",
    check="references",
    grace=120,  # ingress-nginx gives new Ingresses their address once a minute
    needs=("Ingress", "IngressClass"),
)
UNKNOWN_INGRESS_CLASS = Rule(
    "UnknownIngressClass",
    summary="The former annotation of an Ingress names a class that does not exist, and it gets no address.",
    remediation="Replace the annotation by ingressClassName.",
    failing="`kubernetes.io/ingress.class: private` has no address, while the other Ingresses have one.",
    harmless="A controller without an IngressClass has given it an address.",
    check="references",
    grace=120,  # ingress-nginx gives new Ingresses their address once a minute
    needs=("Ingress", "IngressClass"),
)
CLASS_NOT_SERVED = Rule(
    "ClassNotServed",
    summary="No Ingress of one class has an address, while those of another class have.",
    remediation="Check that the controller of this class runs.",
    failing="The controller of the class `private` was removed, and its IngressClass stayed.",
    harmless="No controller of the cluster writes addresses.",
    level="warning",
    grace=120,  # ingress-nginx gives new Ingresses their address once a minute
    needs=("Ingress", "IngressClass"),
)
HOST_CLAIMED_TWICE = Rule(
    "HostClaimedTwice",
    summary="Two Ingresses of one class send the same host and path to different Services.",
    remediation="Give one of the two rules another host or path.",
    failing="A copied Ingress keeps the host of its original.",
    harmless="The second Ingress is a canary.",
    check="references",
    needs=("Ingress",),
)
UNKNOWN_AUTH_HOST = Rule(
    "UnknownAuthHost",
    summary="An Ingress has each request checked at a host that no Ingress and no Service has.",
    remediation="Check that this name resolves.",
    failing="`auth-url` names a login server whose Ingress was renamed.",
    harmless="`auth-url` names the host of another Ingress.",
    level="warning",
    needs=("Ingress",),
)
CERTIFICATE_NOT_CREATED = Rule(
    "CertificateNotCreated",
    summary="An Ingress names an issuer, and cert-manager has made no Certificate for it.",
    remediation="Correct its spec.tls and its annotations by the log of cert-manager.",
    failing="The Ingress has `cert-manager.io/cluster-issuer`, and `spec.tls` has no hosts.",
    harmless="The Certificate exists and has written its Secret.",
    check="references",
    grace=30,
    needs=("Ingress", "Certificate", "Secret"),
)
HOST_NOT_ROUTED = Rule(
    "NoRoute",
    summary="No Ingress and no route names a host that has failed, while they name its neighbours.",
    remediation="Add a rule for this host.",
    failing="`wiki.example.org` answers 404, and only `shop.example.org` has an Ingress.",
    harmless="A host of another domain fails, which the cluster does not serve.",
    level="warning",
    needs=("Ingress",),
    shallow=True,
)
