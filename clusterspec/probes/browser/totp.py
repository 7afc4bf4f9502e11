"""Generate time-based one-time passwords (RFC 6238) that a server has not seen before."""

import time
import warnings

import pyotp
from pyotp.totp import TOTP

from clusterspec.probes import refusals

_MIN_VALIDITY_SECONDS = 6
"""A code that expires sooner than this might reach the server too late. Canaille, for example, has no grace period."""


def parse_seed(seed: str) -> TOTP:
    """Parse a base32 seed or an otpauth:// URI. The ValueError for a malformed seed does not quote it."""
    try:
        is_uri = seed.lstrip().lower().startswith("otpauth://")
        # pyotp warns about short seeds, which the server chose.
        with warnings.catch_warnings(action="ignore"):
            generator = (
                pyotp.parse_uri(seed.strip()) if is_uri else TOTP("".join(seed.replace("-", " ").split()))
            )
        if isinstance(generator, TOTP) and generator.byte_secret() and generator.interval > 0:
            return generator
    except ValueError:
        pass
    raise ValueError("the TOTP seed is neither base32 text nor an otpauth://totp/ URI")


def reserve_code(generator: TOTP, credential: refusals.Credential) -> tuple[str, float]:
    """Return an unused code for an account, and the seconds until the code becomes valid."""
    now = time.time()
    period = refusals.reserve_totp_period(credential, int(now + _MIN_VALIDITY_SECONDS) // generator.interval)
    return generator.generate_otp(period), max(period * generator.interval - now, 0.0)
