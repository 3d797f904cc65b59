"""A real nginx with the manual's configuration, a real forward proxy, and their certificates."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path

from integration.proofs.clusters import software
from integration.proofs.clusters.machine import listens
from tests.harness.server import REPOSITORY
from tests.harness.waiting import eventually

PROXY_USER, PROXY_PASSWORD = "courier", "made-up-for-the-proxy"


def openssl(folder: Path, arguments: str) -> None:
    """Runs OpenSSL in a folder."""
    subprocess.run(["openssl", *arguments.split()], cwd=folder, check=True, capture_output=True)


def certify(
    folder: Path,
    name: str,
    authority: str | None = "ca",
    key: str = "ec -pkeyopt ec_paramgen_curve:P-256",
) -> None:
    """Writes NAME.pem and NAME.key. All authorities have one name, so that only the signature tells them apart."""
    signed = (
        f"/CN={name} -CA {authority}.pem -CAkey {authority}.key -addext basicConstraints=CA:FALSE"
        " -addext subjectAltName=DNS:gateway,DNS:localhost,IP:127.0.0.1"
    )
    files = f"-nodes -keyout {name}.key -out {name}.pem"
    openssl(folder, f"req -x509 -newkey {key} {files} -subj {signed if authority else '/CN=ca'}")


def certify_all(folder: Path) -> None:
    """Writes the manual's files, and stranger.pem from another authority."""
    signers = {"ca": None, "other": None, "server": "ca", "client": "ca", "stranger": "other"}
    for name, authority in signers.items():
        certify(folder, name, authority)


@contextlib.contextmanager
def _running(port: int, log: Path, *command: str | Path) -> Iterator[subprocess.Popen[bytes]]:
    with (
        log.open("ab") as output,
        subprocess.Popen(command, stdout=output, stderr=output) as process,
    ):
        try:
            eventually(f"port {port} opens", lambda: process.poll() is not None or listens(port))
            if process.poll() is not None:
                raise RuntimeError(log.read_text(encoding="utf-8"))
            yield process
        finally:
            process.terminate()


def nginx(
    folder: Path, port: int, changes: Mapping[str, str]
) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
    """Runs the manual's configuration on loopback, with some texts replaced. SIGHUP reloads it and cuts connections."""
    page = (REPOSITORY / "docs/deployment.md").read_text(encoding="utf-8")
    manual = page.partition("```nginx")[2].partition("```")[0]
    for old, new in {"listen 8443": f"listen 127.0.0.1:{port}", **changes}.items():
        if old not in manual:
            raise ValueError(f"the manual's configuration has no '{old}'")
        manual = manual.replace(old, new)
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    paths = "".join(f"{kind}_temp_path nginx-temp; " for kind in kinds)
    file = folder / f"nginx-{port}.conf"
    file.write_text(
        f"daemon off; pid nginx-{port}.pid; worker_shutdown_timeout 200ms; events {{}}\n"
        f"http {{ access_log off; root /nonexistent; {paths}\n{manual}}}\n",
        encoding="utf-8",
    )
    program = software.proxies() / "usr/sbin/nginx"
    return _running(port, folder / "nginx.log", program, "-p", folder, "-c", file, "-e", "stderr")


def tinyproxy(
    folder: Path, port: int, allowed: int
) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
    """Runs a proxy that asks for a password, and opens tunnels to one port. It lists them in ``tinyproxy.log``."""
    file = folder / "tinyproxy.conf"
    file.write_text(
        f"Port {port}\nListen 127.0.0.1\nConnectPort {allowed}\nLogLevel Connect\n"
        f"BasicAuth {PROXY_USER} {PROXY_PASSWORD}\n",
        encoding="utf-8",
    )
    program = software.proxies() / "usr/bin/tinyproxy"
    return _running(port, folder / "tinyproxy.log", program, "-d", "-c", file)
