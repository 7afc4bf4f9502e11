"""Query a Git server with the `git` command, without checking out any files.

Private keys and tokens are passed to `git` as files, never on its command line.
"""

import re
import shlex
import tempfile
from dataclasses import dataclass
from pathlib import Path

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from clusterspec.probes import memory, refusals
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import authorities
from clusterspec.probes.vantage import Completed, Vantage

_COMMIT = re.compile(r"([0-9a-f]{40,64})\trefs/heads/(.+)")
_HASHES = re.compile(r"([0-9a-f]{40,64}\n)+")
_CREDENTIAL_HELPER = 'f() { test "$1" = get && printf "username=git\\npassword=%s\\n" "$(cat {file})"; }; f'
"""A credential helper, which git runs in a shell. GitHub, GitLab and Gitea accept a token with any user name."""
_AUTHENTICATION_FAILED = re.compile(r"Authentication failed|Permission denied \(publickey")
"""Matches git's errors for rejected HTTPS credentials and for a rejected SSH key."""


@dataclass(frozen=True, slots=True)
class Remote:
    """A remote repository, with a private `key` file for SSH or a password or `token` file for HTTPS.

    Attributes:
        url: "ssh://git@host/path" or "https://host/path".
        known_hosts: A file with the server's SSH host keys, or None to use the user's own file.
        roots: A file with trusted CA certificates, for HTTPS (see `authorities.trusted_ca_file`).

    """

    url: str
    key: Path | None = None
    known_hosts: Path | None = None
    token: Path | None = None
    roots: Path | None = None

    def command(self, *arguments: str) -> tuple[str, ...]:
        """Return an authenticated, non-interactive git command with an SSH connection timeout."""
        ssh = ["ssh", "-F", "none", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10"]
        if self.key is not None:
            ssh += ["-o", "IdentitiesOnly=yes", "-i", str(self.key)]
        if self.known_hosts is not None:
            # Without the quotes, ssh reads a path with a space as two files.
            ssh += ["-o", "StrictHostKeyChecking=yes", "-o", f'UserKnownHostsFile="{self.known_hosts}"']
        helper = (
            ""
            if self.token is None
            else f"!{_CREDENTIAL_HELPER.replace('{file}', shlex.quote(str(self.token)))}"
        )
        trust = authorities.build_git_env(self.roots) if self.url.startswith("https:") else ()
        return (
            *("env", "GIT_TERMINAL_PROMPT=0", *trust, f"GIT_SSH_COMMAND={shlex.join(ssh)}"),
            *("git", "-c", f"credential.helper={helper}", *arguments),
        )


def run(vantage: Vantage, remote: Remote, *arguments: str, timeout: float) -> Completed:
    """Run an authenticated git command, unless the server already rejected the credential in this run."""
    argv, file = remote.command(*arguments), remote.token or remote.key
    if file is None:
        return vantage.run(argv, timeout=timeout)
    try:
        secret = memory.read(file).hex()
    except OSError:  # let git report the error
        return vantage.run(argv, timeout=timeout)
    with refusals.track_attempt(refusals.Credential(remote.url, secret)) as attempt:
        if attempt.earlier:
            return Completed(
                argv, attempt.earlier.status, "", f"Authentication failed: {refusals.NOT_SENT_AGAIN}"
            )
        process = vantage.run(argv, timeout=timeout)
        attempt.accepted = not process.returncode
        if process.returncode and _AUTHENTICATION_FAILED.search(process.stderr):
            attempt.refusal = refusals.Refusal(process.returncode)
        return process


def read_branch_heads(
    vantage: Vantage, remote: Remote, pattern: str = "*", *, timeout: float = 30.0
) -> dict[str, str]:
    """Return the latest commit of each branch that matches a glob such as "clusterspec-*", keyed by branch name.

    Raises:
        CannotObserve: the server did not respond, or denied access. The error includes git's message.

    """
    process = run(
        vantage, remote, "ls-remote", "--heads", remote.url, f"refs/heads/{pattern}", timeout=timeout
    )
    matches = [_COMMIT.fullmatch(line) for line in process.stdout.splitlines()]
    if process.returncode or not all(matches):
        raise CannotObserve(f"the branches of {remote.url}", vantage.name, get_error_message(process))
    return {line[2]: line[1] for line in matches if line}


def list_commits(vantage: Vantage, remote: Remote, branch: str, *, timeout: float = 60.0) -> frozenset[str]:
    """Return the hashes of all commits in a branch's history.

    `vantage` must share this machine's file system. Raises CannotObserve if git fails.
    """
    with tempfile.TemporaryDirectory(prefix="clusterspec-") as folder:
        options = ("--quiet", "--bare", "--single-branch", "--filter=tree:0", f"--branch={branch}")
        process = run(vantage, remote, "clone", *options, remote.url, folder, timeout=timeout)
        if not process.returncode:
            process = vantage.run(remote.command(f"--git-dir={folder}", "rev-list", "HEAD"), timeout=timeout)
    if process.returncode or not _HASHES.fullmatch(process.stdout):
        raise CannotObserve(
            f"the history of {branch} at {remote.url}", vantage.name, get_error_message(process)
        )
    return frozenset(process.stdout.split())


def generate_ssh_key() -> str:
    """Return a new private key for ssh, which no server knows."""
    key_format = (
        serialization.Encoding.PEM,
        serialization.PrivateFormat.OpenSSH,
        serialization.NoEncryption(),
    )
    return Ed25519PrivateKey.generate().private_bytes(*key_format).decode()


def generate_wrong_known_hosts() -> str:
    """Return the content of a known_hosts file that matches no real server."""
    key_format = (serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    return f"git.invalid {Ed25519PrivateKey.generate().public_key().public_bytes(*key_format).decode()}\n"


def get_error_message(process: Completed) -> str:
    """Return a git command's error message, without the command line."""
    return (process.stderr or process.stdout).strip() or f"git exited with code {process.returncode}"
