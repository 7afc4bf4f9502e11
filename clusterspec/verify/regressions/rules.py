"""Rules for differences between an earlier run and the current one."""

from clusterspec.core.findings.rule import Rule

REDIRECT_BROKEN = Rule(
    "RedirectBroken",
    summary="A website works over HTTPS, but its http:// URL redirects to a dead address or no longer "
    "redirects to HTTPS.",
    remediation="Redirect HTTP to the hostname and HTTPS port that clients use, not to the proxy's container port.",
    failing="Traefik redirects to its entry point's port 8443, and the load balancer only exposes 443.",
    harmless="Port 80 has never been open.",
)
ENDPOINT_LOST = Rule(
    "EndpointLost",
    summary="An API path, or a URL that an object or a discovery document publishes, no longer works.",
    remediation="Check the route for this URL and the application's external URL setting.",
    failing="The OIDC discovery document now gives a cluster-internal `jwks_uri`.",
    harmless="The application was removed together with its route.",
)
WEBHOOK_MOVED = Rule(
    "WebhookMoved",
    summary="The URL of a Flux Receiver has changed, so requests to its previous URL are rejected.",
    remediation="Copy the Receiver's status.webhookPath to the webhook of the sender, such as the Git server.",
    failing="A Receiver was renamed. Its path is derived from its name, namespace and token.",
    harmless="A Receiver was deleted without a replacement.",
)
SIGNAL_LOST = Rule(
    "SignalLost",
    summary="A scrape target, alerting rule, metric or log stream is gone although its source still exists. "
    "This is a warning unless `verify` finds a change to an object that the lost signal depends on.",
    remediation="",
    failing="A container port was renamed, and Prometheus no longer scrapes the pods.",
    harmless="The workload, its monitor or the alerting rule was deleted.",
)
NEW_ERROR_LOGGED = Rule(
    "NewErrorLogged",
    summary="After a change, a changed workload, a client or a controller logs an error that it did not log before. "
    "This is a warning unless the error keeps recurring after the rollout.",
    remediation="",
    failing="After a database user was renamed, a worker logs a failed login every five seconds.",
    harmless="A client logs refused connections while its database restarts.",
)
