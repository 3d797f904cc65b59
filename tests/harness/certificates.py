"""TLS certificates for test servers."""

from __future__ import annotations

import subprocess
from pathlib import Path

SERVER_PASSWORD = "secret"
ROOTS_PASSWORD = "changeit"


def make(directory: Path) -> Path:
    """Writes a server key for 127.0.0.1 (server.p12) and its trust roots (roots.pem, roots.p12) to ``directory``."""
    store = ["-keystore", str(directory / "server.p12"), "-storetype", "PKCS12"]
    store += ["-storepass", SERVER_PASSWORD]
    _keytool(
        *("-genkeypair", "-alias", "server", "-keyalg", "EC", "-dname", "CN=test"),
        *("-ext", "san=ip:127.0.0.1", "-validity", "7", *store),
    )
    _keytool(
        *("-exportcert", "-rfc", "-alias", "server", "-file", str(directory / "roots.pem"), *store)
    )
    _keytool(
        *("-importcert", "-alias", "root", "-file", str(directory / "roots.pem")),
        *("-keystore", str(directory / "roots.p12"), "-storetype", "PKCS12"),
        *("-storepass", ROOTS_PASSWORD),
    )
    return directory


def _keytool(*arguments: str) -> None:
    subprocess.run(["keytool", *arguments, "-noprompt"], check=True, capture_output=True)
