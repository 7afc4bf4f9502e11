"""Configure the lab's Java and Maven with the host's CA certificates and proxy for one download.

The lab has its own Java installation, which does not know the host's network settings.
"""

import os
import ssl
import urllib.request
import warnings
from pathlib import Path
from urllib.parse import unquote, urlsplit
from xml.sax.saxutils import escape

from cryptography import x509
from cryptography.hazmat.primitives.serialization import NoEncryption, pkcs12

_HOST_JAVA_VARIABLES = ("JAVA_HOME", "M2_HOME", "MAVEN_HOME")


def environment() -> dict[str, str]:
    """Return this process's environment without the variables that point to the host's Java."""
    variables = {name: value for name, value in os.environ.items() if name not in _HOST_JAVA_VARIABLES}
    return variables | {"MAVEN_SKIP_RC": "1"}


def write_trust_store(folder: Path) -> str:
    """Write a trust store with the CAs that Python trusts here; return Java's options for it."""
    # Some public root CAs have a serial number that is not positive.
    with warnings.catch_warnings(action="ignore"):
        roots = map(
            x509.load_der_x509_certificate, ssl.create_default_context().get_ca_certs(binary_form=True)
        )
        trusted_certificates = [
            pkcs12.PKCS12Certificate(root, str(number).encode()) for number, root in enumerate(roots)
        ]
    if not trusted_certificates:
        return ""
    store = folder / "authorities.p12"
    store.write_bytes(pkcs12.serialize_java_truststore(trusted_certificates, NoEncryption()))
    return f"-Djavax.net.ssl.trustStore={store} -Djavax.net.ssl.trustStoreType=PKCS12"


def settings(folder: Path) -> list[str]:
    """Return Maven options for the proxy variables, which Maven ignores. ~/.m2/settings.xml takes precedence."""
    proxies = urllib.request.getproxies_environment()
    if not (address := proxies.get("https")):
        return []
    proxy = urlsplit(address if "//" in address else f"//{address}")
    no_proxy_hosts = (name.strip().lstrip("*.") for name in proxies.get("no", "").split(","))
    values = {
        "id": "environment",
        "protocol": "https",
        "host": proxy.hostname or "",
        "port": str(proxy.port or 80),
        "username": unquote(proxy.username or ""),
        "password": unquote(proxy.password or ""),
        "nonProxyHosts": "|".join(f"{name}|*.{name}" for name in no_proxy_hosts if name),
    }
    fields = "".join(f"<{name}>{escape(value)}</{name}>" for name, value in values.items() if value)
    file = folder / "settings.xml"
    file.touch(0o600)
    file.write_text(f"<settings><proxies><proxy>{fields}</proxy></proxies></settings>")
    return [f"--global-settings={file}"]
