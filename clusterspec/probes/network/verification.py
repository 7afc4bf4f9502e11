"""Verify certificates as the clients of a cluster do, with every version of Python."""

import ssl


def disable_strict_x509(context: ssl.SSLContext) -> ssl.SSLContext:
    """Disable the strict X.509 checks that Python enables, and return the context.

    Browsers, curl and kubectl accept certificates without key identifiers, which many private CAs issue. They
    also accept an intermediate CA as a trust anchor.
    """
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    return context
