"""Verify certificates as the clients of a cluster do, with every version of Python."""

from __future__ import annotations

import ssl


def as_clients_do(context: ssl.SSLContext) -> ssl.SSLContext:
    """Return the context without the checks of a certificate's form that Python 3.13 adds.

    Browsers, curl and kubectl accept a certificate without key identifiers, as many private authorities issue it.
    """
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context
