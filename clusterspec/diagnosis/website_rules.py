"""What only the requests to a published host show. `request_rules` has those about a request that ends on its way."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NO_LISTENER = Rule(
    "NoListener",
    summary="A host fails, and no listener of a Gateway accepts its route.",
    remediation="Correct the route's parentRefs or hostnames, or the listener's hostname or allowedRoutes.",
    failing="The route names the section `https`, and the listener is called `websecure`.",
    harmless="One of two Gateways of the route accepts it.",
)
DEFAULT_PAGE = Rule(
    "DefaultPage",
    summary=(
        "The proxy answers for a host with a page of its own, and not the application. "
        "It is a warning if the pod could not be asked, or if the two pages merely differ."
    ),
    remediation="Find out why the route is not served: read its status, and the log of its controller.",
    failing="The proxy answers 404, and the pod behind the route answers 200.",
    harmless="An API answers 404 at `/`, through the proxy and at its pod.",
    shallow=True,
)
REDIRECT_LOOP = Rule(
    "RedirectLoop",
    summary="The redirects of a website do not end, or lead to a name that only the cluster knows.",
    remediation="Tell the application its public URL, and that the proxy in front of it ends TLS.",
    failing="An application that is reached by HTTP redirects every request to HTTPS.",
    harmless="A website sets a cookie and redirects to itself once.",
    shallow=True,
)
FAILS_SOMETIMES = Rule(
    "FailsSometimes",
    summary="A website has failed a request, and answered the next one.",
    remediation="",
    failing="One of two pods answers HTTP 500.",
    harmless="Both requests are answered.",
    level="warning",
)
SERVED_CERTIFICATE_INVALID = Rule(
    "ServedCertificateInvalid",
    summary="A browser would reject the certificate that a host presents at one of its addresses.",
    remediation="Give its listener or Ingress a valid certificate for this host.",
    failing="The proxy presents its default certificate, which names another host.",
    harmless="A wildcard certificate names the host.",
    shallow=True,
)
PRIVATE_AUTHORITY = Rule(
    "PrivateAuthority",
    summary="The certificate of a host is of the cluster's own authority, which this machine does not trust.",
    remediation="Set cluster.ca_file in inventory.toml to the CA certificate, or add it to the system trust store.",
    failing="A cert-manager issuer of the type `ca` has signed it.",
    harmless="`cluster.ca_file` names that authority.",
    level="warning",
)
SERVED_CERTIFICATE_ENDING = Rule(
    "ServedCertificateEnding",
    summary="The certificate that a host presents expires within ten days, and no renewal is planned before then.",
    remediation="Renew it; if its Secret has a newer one, find out why the proxy does not load that.",
    failing="The proxy still presents the certificate that was replaced three weeks ago.",
    harmless="It lasts for six days in all, and cert-manager will renew it in two.",
    shallow=True,
)
ENCODED_PATH_REFUSED = Rule(
    "EncodedPathRefused",
    summary=(
        "The proxy refuses a path with an encoded character, which the application takes. "
        "It is a warning if the proxy redirects, or if the pod could not be asked and `%23` passes."
    ),
    remediation="Allow it in the proxy: Traefik's `encodedCharacters`, Envoy Gateway's `escapedSlashesAction`.",
    failing="The proxy answers 400 to `%23`, so that no Matrix room is found by its alias.",
    harmless="The application itself answers 400 to `%2F`.",
)
UPLOAD_REFUSED = Rule(
    "UploadRefused",
    summary=(
        "The proxy refuses a request of 5 MB, which the application takes. "
        "It is a warning unless an object sets the limit, or `upload_megabytes` in the inventory demands a size."
    ),
    remediation="Raise the limit of the proxy for the size of a request's body.",
    failing="A Middleware has `maxRequestBodyBytes: 1000000`.",
    harmless="The application itself answers 413.",
)
WEBSOCKET_REFUSED = Rule(
    "WebSocketRefused",
    summary="A pod accepts a WebSocket, and the same request through the proxy gets none.",
    remediation="Let every proxy on the way pass the headers Upgrade and Connection.",
    failing="A filter of the route removes the header Upgrade.",
    harmless="The proxy asks for a login first.",
)
LOGIN_NOT_ASKED = Rule(
    "LoginNotAsked",
    summary="A policy, middleware or annotation demands a login at a path, and a stranger is served there without one.",
    remediation="Check that the proxy applies it, and that the login server refuses a request without a session.",
    failing="`auth-url` names a page that answers 200 to everybody.",
    harmless="A stranger is sent to the identity provider.",
)
PATH_WITHOUT_LOGIN = Rule(
    "PathWithoutLogin",
    summary=(
        "A rule without a login serves a stranger from the same Service, at or below a path that asks for one. "
        "It is a warning if the open path has a route of its own; `public_paths` in the inventory exempts it."
    ),
    remediation="Give this rule the same login, or accept the finding if the path is meant to be public.",
    failing="The rule for `/` has a login filter, and the rule for `/api` of the same route has none.",
    harmless="`/api` has no filter, and the application answers 401 there.",
)
INTERNAL_HOST_PUBLIC = Rule(
    "InternalHostPublic",
    summary=(
        "A host that is meant for the private network is served at a public address. "
        "A host is internal by the name of its listener, Gateway or class, or by a cloud's annotation."
    ),
    remediation="Serve internal hosts at an address and a port to which nothing public is forwarded.",
    failing="The Gateways `internal` and `external` share one port of one proxy, which has a public address.",
    harmless="Its name is in public DNS, with a private address.",
)
CALLBACK_NOT_SERVED = Rule(
    "CallbackNotServed",
    summary="The address to which a login returns does not reach the application.",
    remediation="Let a route pass the callback on, or correct the public URL in the application's settings.",
    failing="The Ingress of Synapse has only `/_matrix`, and its callback is below `/_synapse`.",
    harmless="The application answers 400 there, since the request has no code.",
)
NO_LONGER_SERVED = Rule(
    "NoLongerServed",
    summary=(
        "An earlier run was served at an address that is still needed, and this one is not. "
        "It is a problem in the first run that sees it, and then a warning for a week."
    ),
    remediation="Undo what has changed at the route, at its controller, or in the application's settings.",
    failing="After a new `rewrite-target`, the path `/api` of a route answers 404.",
    harmless="The path was taken out of the route, and nothing leads there.",
)
LOGIN_GONE = Rule(
    "LoginGone",
    summary="An address that led an earlier run to a login no longer does.",
    remediation="Restore the login at the route or in the application, unless its removal is meant.",
    failing="The annotation `auth-url` is misspelt, and a stranger gets the page.",
    harmless="The protected path was removed together with its application.",
)
LOGIN_ADDED = Rule(
    "LoginAdded",
    summary="An address that was open to an earlier run asks for a login.",
    remediation="",
    failing="A Middleware with `basicAuth` was added to the route.",
    harmless="A new path has a login from the start.",
    level="warning",
)
UNPUBLISHED = Rule(
    "Unpublished",
    summary="No route names a host or a path any more that an earlier run was served at.",
    remediation="",
    failing="The Ingress was deleted.",
    harmless="An HTTPRoute has taken the place of the Ingress.",
    level="warning",
)
