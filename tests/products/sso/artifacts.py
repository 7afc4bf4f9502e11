"""Installs the pinned servers of the SSO tests into the lab's cache. Nothing is installed on the host."""

from __future__ import annotations

from dataclasses import replace
from functools import cache
from pathlib import Path

from clusterspec.lab.artifacts import build, debian, maven, pins, pythons, system
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent

_CANAILLE = pins.PythonTree("canaille", "canaille", "0.3.6", Path(__file__).with_name("canaille.lock"), ())
_DEBIAN_SERIES = {
    "liblemonldap-ng-portal-perl": "2.16",
    "libapache2-mod-auth-openidc": "2.4.12",
    "apache2-bin": "2.4",
    "nginx": "1.22",
}
# LemonLDAP::NG only recommends or suggests these, but needs them for its portal, TOTP and users in SQLite.
_DEBIAN_EXTRAS = (
    *(
        "lemonldap-ng-fastcgi-server",
        "libconvert-base32-perl",
        "libstring-random-perl",
        "libdbd-sqlite3-perl",
    ),
    *("libemail-sender-perl", "libmime-tools-perl", "libio-string-perl", "libgd-securityimage-perl"),
    *("libdigest-hmac-perl", "libimage-magick-perl"),
    *("busybox-static", "ca-certificates", "fontconfig"),  # the `system` module needs these
)


@cache
def install_web_system() -> Path:
    """Return a Debian root file system with LemonLDAP::NG, nginx and Apache's mod_auth_openidc."""
    packages = tuple(pins.DebianPackage(name, series, ()) for name, series in _DEBIAN_SERIES.items())
    web_pins = replace(pins.load(), packages=packages, system_packages=_DEBIAN_EXTRAS)
    root = system.obtain(web_pins, CacheLayout(default_root()), Task(silent, "debian", 1, 1))
    debian.versions(packages, root)
    return root


@cache
def install_canaille() -> Path:
    """Return the folder with Canaille and its dependencies, for Python 3.11."""
    layout, task = CacheLayout(default_root()), Task(silent, "canaille", 1, 1)

    def install(folder: Path) -> None:
        pythons.install(_CANAILLE, folder, layout.log("canaille"), task).rename(folder / "packages")
        pythons.compile_all(folder, layout.log("canaille"), task, build.debian_system())

    return layout.store.obtain("canaille", pythons.key(_CANAILLE, "3.11"), install) / "packages"


@cache
def install_keycloak() -> Path:
    """Return the folder with the lab's Keycloak distribution."""
    layout, task = CacheLayout(default_root()), Task(silent, "keycloak", 1, 1)
    (pin,) = (pin for pin in pins.load().mavens if pin.name == "keycloak")

    def install(folder: Path) -> None:
        maven.build(pin, folder, layout.log(pin.name), task, build.debian_system())

    return layout.store.obtain(pin.name, maven.key(pin), install)
