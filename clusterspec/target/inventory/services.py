"""Inventory tables for the services in and around a cluster.

Field docstrings become the key reference.
"""

from dataclasses import dataclass
from ipaddress import ip_address
from typing import Literal
from urllib.parse import urlsplit

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table

_RESERVED_DNS_SUFFIXES = (
    ".example",
    ".test",
    ".localhost",
    ".local",
    ".internal",
    ".home.arpa",
    ".lan",
    ".svc",
)
"""Reserved DNS suffixes, which no public server uses."""


@dataclass(frozen=True, slots=True)
class Dns(Table):
    """The cluster's DNS zone and its delegation. Durations are seconds."""

    nameservers: tuple[kinds.Domain, ...]
    """the NS records at the parent zone; all these names resolve to the VPS"""
    parent: kinds.Domain
    """the parent zone, which delegates the cluster's zone"""
    refresh: kinds.Duration
    """the SOA refresh. NOTIFY is off, so a change reaches the VPS after at most this time"""
    retry: kinds.Duration
    """the SOA retry: the wait after a failed zone transfer; at most `refresh`"""
    transfer_clients: tuple[kinds.Network, ...]
    """the only networks from which the primary accepts zone transfers (AXFR)"""
    parent_server: kinds.Address | None = None
    """the address of a name server of the parent zone; the lab builds this server and needs the address"""
    expire: kinds.LongDuration = 604800.0
    """the lower limit for SOA expire: how long the VPS serves the zone while the primary is down"""
    minimum: kinds.Duration = 3600.0
    """the upper limit for SOA minimum, the negative caching TTL"""
    owner_id: kinds.Text = "external-dns"
    """external-dns' `--txt-owner-id`, which its ownership TXT records contain"""
    api_service: kinds.Label = "powerdns-api"
    """the Service of PowerDNS' API, in the namespace of `[services.powerdns]`"""
    direct_zone: kinds.Domain | None = None
    """a zone that external-dns updates through the API of the VPS name server. This key and the next two are the
    roadmap's options for faster DNS propagation; each may equal `cluster.domain`"""
    hosted_zone: kinds.Domain | None = None
    """a zone that external-dns writes at `parent_server`, without the VPS"""
    short_refresh_zone: kinds.Domain | None = None
    """a zone that the VPS transfers after a refresh of at most ten minutes"""


@dataclass(frozen=True, slots=True)
class Ingress(Table):
    """The ingress controller."""

    class_name: kinds.Label = "nginx"
    """the IngressClass"""
    replicas: kinds.Count = 2
    """the number of pods of the ingress controller"""
    pods: kinds.Text = "app.kubernetes.io/name=ingress-nginx,app.kubernetes.io/component!=admission-webhook"
    """the label selector of these pods, in the namespace of `[services.ingress]`; the default matches the labels of
    ingress-nginx' chart, without the jobs that prepare its webhook"""


@dataclass(frozen=True, slots=True)
class Storage(Table):
    """The default StorageClass."""

    class_name: kinds.Label
    """the name of the default StorageClass"""
    moving_class_name: kinds.Label | None = None
    """the StorageClass whose volumes move with their pods to other nodes; default: `class_name`"""
    shared_class_name: kinds.Label | None = None
    """the StorageClass whose volumes pods on several nodes can mount at once; default: one with a provisioner for NFS,
    SMB or CephFS"""
    list_volumes: kinds.Command | None = None
    """a command that prints one line, including the PersistentVolume name, for each hypervisor volume of this cluster
    and its predecessors; default: `rebuild.residue.volumes`"""


@dataclass(frozen=True, slots=True)
class AcmeEnvironment(Table):
    """An ACME CA."""

    directory: kinds.Url
    """the ACME directory URL"""
    roots: kinds.File | None = None
    """a PEM file with the CA's root certificates; default: the vantage point's trust store. Not allowed in the lab,
    which generates new roots with each build"""
    organization: kinds.Text = "Let's Encrypt"
    """without `roots`: the expected issuer organization (O), because the trust store also includes other CAs"""
    rate_limits: kinds.Flag | None = None
    """`false`: a scenario may renew a certificate repeatedly. Default: `true`, unless the directory has a
    private address or a reserved name, such as one in `.internal` or `.example`"""

    @property
    def is_limited(self) -> bool:
        """Whether the CA has rate limits: as configured, or else if its host is public.

        Custom `roots` do not imply a private CA, because the staging environment of Let's Encrypt also needs them.
        """
        if self.rate_limits is not None:
            return self.rate_limits
        try:
            return ip_address(self.host).is_global
        except ValueError:
            return "." in self.host.rstrip(".") and not self.host.rstrip(".").endswith(_RESERVED_DNS_SUFFIXES)

    @property
    def host(self) -> str:
        """The hostname of the ACME directory."""
        return urlsplit(self.directory).hostname or ""


@dataclass(frozen=True, slots=True)
class Acme(Table):
    """The ACME CAs that issue certificates for public hostnames."""

    issuer: kinds.Label
    """the ClusterIssuer that each Ingress names, the same in both environments"""
    environment: Literal["production", "staging"]
    """the ACME environment in use"""
    days_left: kinds.Count = 25
    """the minimum remaining validity of every certificate, in days. cert-manager renews when 30 of 90 days remain"""
    production: AcmeEnvironment = AcmeEnvironment("https://acme-v02.api.letsencrypt.org/directory")
    """the table `[acme.production]`; default: Let's Encrypt"""
    staging: AcmeEnvironment = AcmeEnvironment("https://acme-staging-v02.api.letsencrypt.org/directory")
    """the table `[acme.staging]`, with another directory; default: Let's Encrypt's staging environment"""

    @property
    def chosen(self) -> AcmeEnvironment:
        """The ACME environment in use."""
        return self.production if self.environment == "production" else self.staging

    @property
    def other(self) -> AcmeEnvironment:
        """The other ACME environment, which must not have signed any certificate."""
        return self.staging if self.environment == "production" else self.production


@dataclass(frozen=True, slots=True)
class InternalCa(Table):
    """The internal certificate authority, which signs certificates for connections between pods."""

    issuer: kinds.Label = "cluster-internal-ca"
    """the internal CA's ClusterIssuer"""
    bundle: kinds.Domain = "cluster-internal-ca-bundle"
    """the ConfigMap with the root certificates that programs in the cluster trust, in every namespace that needs it"""
    bundle_key: kinds.Text = "ca-certificates.crt"
    """the key of that ConfigMap"""


@dataclass(frozen=True, slots=True)
class Vps(Table):
    """The services on the VPS."""

    services: Literal["s6", "systemd"]
    """the service manager: `"s6"` (lab) or `"systemd"`"""
    name_server: kinds.Text = "pdns"
    """the service of the secondary DNS server"""
    proxy: kinds.Text = "nginx"
    """the service that accepts connections on port 443"""
    metrics_port: kinds.Port | None = None
    """the loopback port on which the DNS server serves metrics over HTTP"""
    own_sites: tuple[kinds.Domain, ...] = ()
    """host names outside `cluster.domain` that the VPS serves itself"""


@dataclass(frozen=True, slots=True)
class Vault(Table):
    """Vault."""

    workload: kinds.Label = "instance"
    """the name of Vault's StatefulSet and Service, and the prefix of its pod names"""
    servers: kinds.Count = 3
    """the number of Vault servers"""
    engine: kinds.Text = "kv"
    """the mount of the KV version 2 engine with the platform's secrets; scenarios write below `clusterspec/` in it"""
    unseal_keys: kinds.Domain = "instance-unseal-keys"
    """the Secret in Vault's namespace that holds the unseal keys, under keys whose names contain `unseal`"""


@dataclass(frozen=True, slots=True)
class Backups(Table):
    """The CronJobs that take snapshots."""

    etcd: kinds.NamespacedName = "kube-system/etcd-snapshot"
    """etcd's CronJob"""
    vault: kinds.NamespacedName = "vault/vault-snapshot"
    """Vault's CronJob, in Vault's namespace"""

    def job(self, store: str) -> tuple[str, str]:
        """Return the namespace and name of the snapshot CronJob for `store`, which is "etcd" or "vault"."""
        namespace, _, name = str(getattr(self, store)).partition("/")
        return namespace, name


ASSUMED_BACKUPS = Backups()
"""The default for an inventory without `[backups]`. CronJobs with these default names need not exist."""


@dataclass(frozen=True, slots=True)
class Identity(Table):
    """The identity provider, and the users that may sign in."""

    kind: Literal["keycloak", "authentik"]
    """the product; the lab's is `"keycloak"`"""
    issuer: kinds.Url
    """the OIDC issuer URL, at `services.identity.host`. `{client}` stands for the client ID, where each client
    has an issuer of its own (authentik: `https://auth.example.org/application/o/{client}/`)"""
    allowed_group: kinds.Text | None = None
    """the group whose members may sign in. If unset, all users may, and access denial scenarios are *unsupported*"""
    code_lifetime: kinds.Duration = 60.0
    """the lifetime of an authorization code; at most ten minutes (RFC 6749, 4.1.2)"""
    administrator: kinds.Text = "admin"
    """Keycloak: the user name for the credential `identity-admin`. authentik does not need it: the credential is an API
    token there"""
    foreign_audience: kinds.Text | None = None
    """an optional scope that adds another audience to the ID token, so that applications must refuse the token
    (Keycloak: hardcoded claims `aud` and `azp` in an optional scope of each client; authentik: a scope mapping that
    returns `{"aud": "another-client"}`). Without it, scenarios with such a token are *unsupported*"""

    def issuer_of(self, client_id: str) -> str:
        """Return the issuer (``iss``) of a client's tokens; its discovery document is below this URL."""
        return self.issuer.replace("{client}", client_id)


@dataclass(frozen=True, slots=True)
class EndpointSpec(Table):
    """A request with the signed-in user's cookies, and at most one way to read its response."""

    path: kinds.RequestPath
    """the path at the application's host"""
    method: Literal["GET", "POST"] = "GET"
    """the HTTP method; the request has no body"""
    headers: tuple[kinds.Header, ...] = ()
    """further headers, in which `{cookie.NAME}` is a cookie's value"""
    json: kinds.JmesPath | None = None
    """selects the username, or `true` or `false`, in a JSON response"""
    pattern: kinds.Regex | None = None
    """captures the username in its first group, or matches only for an administrator"""
    cookie: kinds.Text | None = None
    """the cookie that holds the username if the request succeeds"""
    denied: tuple[kinds.DenialStatus, ...] = (401, 403)
    """the statuses that mean "nobody" or "no"; 302 stands for any redirect"""


@dataclass(frozen=True, slots=True)
class RelyingParty(Table):
    """An application that signs users in at the identity provider: an OpenID Connect client."""

    client_id: kinds.Text
    """the client ID; unique"""
    login_start: kinds.Url
    """the URL at which a login starts"""
    redirect_uri: kinds.Url
    """the redirect URI, at the same host"""
    scopes: tuple[kinds.Text, ...]
    """the requested scopes; `openid` is one of them"""
    username_claim: kinds.Text | None = None
    """the OIDC claim that becomes the account's name; without it, scenarios about accounts are *unsupported*"""
    admin_group: kinds.Text | None = None
    """the group whose members are administrators of the application; without it this is not checked"""
    administrator: kinds.Text | None = None
    """the user name for the credential `<application>-admin`; default: the application's standard admin user"""
    role: kinds.Text | None = None
    """Vault: the role of the auth method"""
    whoami: EndpointSpec | None = None
    """returns the signed-in user. An application without an adapter needs this key, which the following keys depend
    on; with it, the table replaces an adapter"""
    is_admin: EndpointSpec | None = None
    """tells whether the user is an administrator; without `json` or `pattern`, a successful request means yes"""
    logout: EndpointSpec | None = None
    """ends the session"""
    account: kinds.RequestPath | None = None
    """the path of the account `{user}` in the JSON admin API, for GET and DELETE with the credential
    `<application>-admin`: a bearer token, or the password of `administrator`"""
    checks_audience: kinds.Flag = False
    """`true`: the application reads the ID token, and must reject one for another audience"""


@dataclass(frozen=True, slots=True)
class Repository(Table):
    """Your manifest repository."""

    path: kinds.Folder
    """the folder of the checkout"""
    waivers: kinds.File | None = None
    """the file of waivers; default: `clusterspec-waivers.toml` in the repository, if it exists"""
    environment: tuple[kinds.Text, ...] = ()
    """a command prefix that loads the checkout's environment, such as `["direnv", "exec", "."]`. The commands below
    run in that environment, in `path`; scenarios run no repository program unless it is configured here"""
    tflint: tuple[kinds.Text, ...] = ()
    """runs TFLint: `["tflint"]`"""
    install_hooks: tuple[kinds.Text, ...] = ()
    """installs the Git hooks, such as `["pre-commit", "install"]`. A disruptive scenario runs it in a copy without a
    remote, and commits there"""
    plan: tuple[kinds.Text, ...] = ()
    """runs `plan` in the Terraform root that creates the keys for the tailnet; for a disruptive scenario"""
    list_keys: tuple[kinds.Text, ...] = ()
    """prints the keys for the tailnet, with at least a line for each; only the number of lines is kept"""


@dataclass(frozen=True, slots=True)
class Gitops(Table):
    """Flux, which applies the platform's Git repository."""

    branch: kinds.Text | None = None
    """the branch with the platform's manifests; without it, as when Flux follows a tag, scenarios that query the Git
    server are *unsupported*"""
    namespace: kinds.Label = "flux-system"
    """the namespace of Flux' Deployments"""
    source: kinds.Label = "flux-system"
    """the GitRepository with the platform's manifests, and the Secret with its credentials, both in this namespace"""
    kustomization: kinds.Label = "flux-system"
    """the root Kustomization, which creates the others, in this namespace"""
    url: kinds.Text | None = None
    """the clone URL to use from the workstation; default: the GitRepository's URL. A public repository needs no
    credential over `https://`"""
    helm: kinds.Flag = True
    """`false`: the cluster has no helm-controller, and scenarios about HelmReleases are *unsupported*"""
    webhook: kinds.Flag = False
    """`true`: the Git server reports every push to a Receiver of Flux"""
    writable: kinds.Flag = False
    """`true`: scenarios may push branches of their own, `clusterspec-…`, and delete them afterwards. They never change
    another branch. This needs the credential `git-push`, unless the read credential can also push"""
    unowned: tuple[kinds.Text, ...] = ()
    """objects that may exist, or be changed, outside Git: patterns such as `"ConfigMap kube-system/*"` or
    `"Namespace default"`, in which `*` stands for any characters"""
    https_component: kinds.Text | None = None
    """the folder of a Kustomize component, from the top of the repository, that publishes a Service with HTTPS"""
    website_branch: kinds.Text | None = None
    """the branch with the website of `dns.parent`. A scenario may commit a comment to `website_page` there, and removes
    it by a second commit"""
    website_page: kinds.Text = "index.html"
    """the file of that website's front page, from the top of the repository"""


@dataclass(frozen=True, slots=True)
class Registry(Table):
    """The platform's container registry, a pull-through cache of other registries."""

    mirrored: tuple[kinds.Domain, ...]
    """the upstream registries, as written in image names; every node must have a mirror for each"""
    unseen: tuple[kinds.Text, ...]
    """small images with BusyBox that are not in the registry yet, by name and tag; only the name counts. Every run
    pulls one, which then stays in the registry. When none is left the scenario is *unknown*, until you remove them
    from the registry or name others"""


@dataclass(frozen=True, slots=True)
class Service(Table):
    """One service on the cluster."""

    namespace: kinds.Label
    """the service's namespace"""
    host: kinds.Domain | None = None
    """the service's hostname: `cluster.domain` or a subdomain. An Ingress with TLS must publish it"""
    answer: kinds.Text | None = None
    """text expected in the body or `Location` header of the response from `https://<host>/`, whose status must then
    be below 500. By default, any 2xx, 3xx or 401 passes unless it is the ingress controller's response for an unknown
    host"""
    workload: kinds.Label | None = None
    """the Deployment (MetalLB: the speaker DaemonSet), if named differently from the table; used for fault injection"""
    public_paths: tuple[kinds.UrlPath, ...] = ()
    """the path prefixes that anyone may read without a login. The longest path in
    both lists decides. Default for `/`: public for the test website, the identity provider and the applications in
    `[relying_parties]`, which have a login of their own; any other website needs a login"""
    login_paths: tuple[kinds.UrlPath, ...] = ()
    """the path prefixes at which an anonymous client must be rejected or redirected to a login"""
    upload_megabytes: kinds.Count | None = None
    """the request size in megabytes that the host must accept, such as for a `git push` or an image layer"""
    path: kinds.UrlPath | None = None
    """the URL path to request. Default: `/`. If no Ingress routes `/`, one of the routed paths is used, unless the
    service sets `answer` or is the test website, the identity provider or an application with pages"""


@dataclass(frozen=True, slots=True)
class SecretRef(Table):
    """One key of a Secret in the cluster."""

    namespace: kinds.Label
    """the Secret's namespace"""
    name: kinds.Domain
    """the Secret's name"""
    key: kinds.Text
    """the key in the Secret"""


@dataclass(frozen=True, slots=True)
class Credential(Table):
    """Where a secret is stored; exactly one source. An inventory never contains the value."""

    file: kinds.File | None = None
    """a file that contains only the secret (for a kubeconfig: the kubeconfig)"""
    environment: kinds.Text | None = None
    """an environment variable (for a kubeconfig: it contains the path, as `KUBECONFIG` does)"""
    kubernetes_secret: SecretRef | None = None
    """`{ namespace = …, name = …, key = … }`: one `key` of a Secret in the cluster"""
    command: kinds.Command | None = None
    """a command that prints the secret (for a kubeconfig: the kubeconfig), such as `["pass", "show", "cluster/gitea"]`.
    It runs on this machine whenever the secret is needed"""
    hosts: tuple[kinds.SecretHost, ...] | None = None
    """the only hosts to which your own scenarios may send the secret as `{credentials.NAME}`; default: none"""
