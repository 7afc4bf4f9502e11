"""The ids of the scenarios that ``check --network`` evaluates without pytest."""

HOSTS_RESOLVE = "hosts-resolve"
HOSTS_RESPOND = "hosts-answer"
CERTIFICATES = "hosts-have-certificates"
ENCODED_PATHS = "proxy-passes-encoded-paths"
UPLOADS = "proxy-passes-uploads"
WEBSOCKETS = "proxy-passes-websockets"
LOGINS = "protected-paths-ask-for-login"
INTERNAL_HOSTS = "internal-hosts-not-public"
SIGN_IN = "logins-lead-back"
STILL_SERVED = "still-served"
HOST_SCENARIOS = frozenset(
    {
        HOSTS_RESOLVE,
        HOSTS_RESPOND,
        CERTIFICATES,
        ENCODED_PATHS,
        UPLOADS,
        WEBSOCKETS,
        LOGINS,
        INTERNAL_HOSTS,
        SIGN_IN,
        STILL_SERVED,
    }
)
"""The per-host scenarios, which may check some hosts and skip others."""
URGENT_ALERTS = "no-urgent-alert"
CRITICAL_ALERTS = "no-critical-alert"
