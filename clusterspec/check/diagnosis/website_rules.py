"""Rules for problems found by sending requests to published hosts. See `request_rules` for network failures."""

from clusterspec.core.findings.rule import Rule

NO_LISTENER = Rule(
    "NoListener",
    summary="Requests to a host fail, and no Gateway listener accepts its route.",
    remediation="Correct the route's parentRefs or hostnames, or the listener's hostname or allowedRoutes.",
    failing="The route has sectionName `https`, but the listener is named `websecure`.",
    harmless="The route refers to two Gateways, and one of them accepts it.",
)
DEFAULT_PAGE = Rule(
    "DefaultPage",
    summary=(
        "The proxy serves its own default page for a host instead of the application. "
        "This is a warning if the pod could not be queried directly, or if the two pages merely differ."
    ),
    remediation="Check the route's status and its controller's log to find out why the route is not served.",
    failing="The proxy returns 404, but the pod behind the route returns 200.",
    harmless="An API returns 404 for `/`, both through the proxy and directly from its pod.",
    shallow=True,
)
REDIRECT_LOOP = Rule(
    "RedirectLoop",
    summary="A website redirects in a loop, or redirects to a cluster-internal hostname.",
    remediation="Configure the application with its public URL and for TLS termination at the proxy.",
    failing="An application that is reached by HTTP redirects every request to HTTPS.",
    harmless="A website sets a cookie and redirects to itself once.",
    shallow=True,
)
FAILS_SOMETIMES = Rule(
    "FailsSometimes",
    summary="A request to a website failed, but the next request succeeded.",
    remediation="",
    failing="One of two pods returns HTTP 500.",
    harmless="Both requests succeed.",
    level="warning",
)
SERVED_CERTIFICATE_INVALID = Rule(
    "ServedCertificateInvalid",
    summary="A browser would reject the certificate that a host presents at one of its addresses.",
    remediation="Configure a valid certificate for this host on the Gateway listener or Ingress.",
    failing="The proxy presents its default certificate, which is for a different hostname.",
    harmless="A wildcard certificate covers the host.",
    shallow=True,
)
PRIVATE_AUTHORITY = Rule(
    "PrivateAuthority",
    summary="A host's certificate is signed by the cluster's private CA, which this machine does not trust.",
    remediation="Set cluster.ca_file in inventory.toml to the CA certificate, or add it to the system trust store.",
    failing="The certificate is signed by a cert-manager issuer of type `ca`.",
    harmless="`cluster.ca_file` contains that CA certificate.",
    level="warning",
)
SERVED_CERTIFICATE_ENDING = Rule(
    "ServedCertificateEnding",
    summary="The certificate that a host presents expires within ten days, and no renewal is scheduled before then.",
    remediation="Renew the certificate. If its Secret already has a newer one, find out why the proxy has not "
    "loaded it.",
    failing="The proxy still presents the certificate that was replaced three weeks ago.",
    harmless="The certificate has a six-day lifetime, and cert-manager will renew it in two days.",
    shallow=True,
)
ENCODED_PATH_REFUSED = Rule(
    "EncodedPathRefused",
    summary=(
        "The proxy rejects a percent-encoded path that the application accepts. "
        "This is a warning if the proxy redirects, or if the pod could not be queried and `%23` is accepted."
    ),
    remediation="Allow the encoded character in the proxy: `encodedCharacters` in Traefik, `escapedSlashesAction` "
    "in Envoy Gateway.",
    failing="The proxy returns 400 for `%23`, so Matrix room aliases cannot be resolved.",
    harmless="The application itself returns 400 for `%2F`.",
)
UPLOAD_REFUSED = Rule(
    "UploadRefused",
    summary=(
        "The proxy rejects a 5 MB request that the application accepts. This is a warning unless "
        "a Kubernetes object sets the limit, or the inventory requires a size with `upload_megabytes`."
    ),
    remediation="Raise the proxy's request body size limit.",
    failing="A Middleware has `maxRequestBodyBytes: 1000000`.",
    harmless="The application itself returns 413.",
)
WEBSOCKET_REFUSED = Rule(
    "WebSocketRefused",
    summary="A pod accepts a WebSocket upgrade, but the same request fails through the proxy.",
    remediation="Configure every proxy on the path to forward the Upgrade and Connection headers.",
    failing="A route filter removes the Upgrade header.",
    harmless="The proxy requires a login first.",
)
LOGIN_NOT_ASKED = Rule(
    "LoginNotAsked",
    summary="A policy, middleware or annotation requires a login for a path, but anonymous requests are served.",
    remediation="Check that the proxy applies the authentication setting, and that the authentication server "
    "rejects requests without a session.",
    failing="`auth-url` points to a page that always returns 200.",
    harmless="Unauthenticated users are redirected to the identity provider.",
)
PATH_WITHOUT_LOGIN = Rule(
    "PathWithoutLogin",
    summary=(
        "A Service requires a login, but another routing rule serves some of its paths without one. "
        "This is a warning if that rule is in a separate Ingress or route. `public_paths` exempts a path."
    ),
    remediation="Add the same authentication to this rule, or accept the finding if the path is meant to be public.",
    failing="The rule for `/` has a login filter, and the rule for `/api` of the same route has none.",
    harmless="`/api` has no filter, but the application itself returns 401.",
)
INTERNAL_HOST_PUBLIC = Rule(
    "InternalHostPublic",
    summary=(
        "A host that is meant for the private network is served at a public address. "
        "A host counts as internal based on its listener, Gateway or class name, or on a cloud provider annotation."
    ),
    remediation="Serve internal hosts on an address and port that receive no public traffic.",
    failing="The Gateways `internal` and `external` share one port of one proxy, which has a public address.",
    harmless="The hostname is in public DNS, but points to a private address.",
)
CALLBACK_NOT_SERVED = Rule(
    "CallbackNotServed",
    summary="The login callback URL is not routed to the application.",
    remediation="Add a route for the callback path, or correct the public URL in the application's settings.",
    failing="The Ingress of Synapse has only `/_matrix`, and its callback is below `/_synapse`.",
    harmless="The application returns 400 for the callback because the request has no authorization code.",
)
NO_LONGER_SERVED = Rule(
    "NoLongerServed",
    summary=(
        "A URL is still needed, and is known to have worked, but it fails. "
        "It is a problem until the URL works again, for at most a week."
    ),
    remediation="Revert the recent change to the route, its controller or the application's settings.",
    failing="After a change to `rewrite-target`, the path `/api` returns 404.",
    harmless="The path was removed from the route, and nothing refers to it.",
)
LOGIN_GONE = Rule(
    "LoginGone",
    summary="A URL that required a login in an earlier run no longer does.",
    remediation="Restore authentication on the route or in the application, unless it was removed on purpose.",
    failing="The `auth-url` annotation is misspelled, so unauthenticated users get the page.",
    harmless="The protected path was removed together with its application.",
)
LOGIN_ADDED = Rule(
    "LoginAdded",
    summary="A URL that was public in an earlier run now requires a login.",
    remediation="",
    failing="A Middleware with `basicAuth` was added to the route.",
    harmless="A new path has required a login since it was added.",
    level="warning",
)
UNPUBLISHED = Rule(
    "Unpublished",
    summary="A host or path that was served in an earlier run no longer appears in any route.",
    remediation="",
    failing="The Ingress was deleted.",
    harmless="The Ingress was replaced by an HTTPRoute.",
    level="warning",
)
