"""`questdb-sf server` listens only where it says.

The server runs in a network namespace of its own, so that a failure exposes nothing. This module is also the program
that runs in there.
"""

from __future__ import annotations

import fcntl
import json
import os
import socket
import struct
import subprocess
import sys
from ipaddress import ip_address
from pathlib import Path

import pytest

from tests.harness.waiting import PATIENCE_SECONDS

UNSHARE = ("unshare", "--map-root-user", "--net")
PORT, PG_PORT = 19_000, 19_001
OPEN = {
    "http.bind.to": "0.0.0.0:9100",
    "http.net.bind.to": "0.0.0.0:9101",
    "pg.net.bind.to": "0.0.0.0:9102",
    "http.min.enabled": "true",
    "line.tcp.enabled": "true",
    "line.udp.enabled": "true",
    "line.udp.unicast": "true",
    "qwp.udp.enabled": "true",
}
"""Settings that somebody may have for another QuestDB."""
_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1
_WAITING = {"tcp": "0A", "tcp6": "0A", "udp": "07", "udp6": "07"}
"""The state of a socket that anybody may send to, by its file in /proc/net."""


def listeners() -> list[str]:
    """The addresses at which this namespace listens."""
    found = []
    for kind, waiting in _WAITING.items():
        table = Path("/proc/net", kind)
        for line in table.read_text().splitlines()[1:] if table.exists() else ():
            _, local, _, state, *_ = line.split()
            words, port = local.split(":")
            count = len(words) // 8
            host = ip_address(
                struct.pack(f"={count}I", *struct.unpack(f">{count}I", bytes.fromhex(words)))
            )
            if state == waiting:
                found.append(f"{getattr(host, 'ipv4_mapped', None) or host}:{int(port, 16)}")
    return sorted(found)


def serve(directory: str) -> None:
    """Prints what the server announces, and where it listens."""
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
    command = [sys.executable, "-m", "questdb_sf.cli", "server", "--json", "--dir", directory]
    command += ["--port", str(PORT), "--pg-port", str(PG_PORT)]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout is not None
            print(json.dumps([json.loads(server.stdout.readline()), listeners()]))
        finally:
            server.terminate()


def test_no_locale_variable_or_file_opens_another_port(tmp_path: Path) -> None:
    if subprocess.run([*UNSHARE, "true"], check=False).returncode:
        pytest.skip("needs root and namespaces: unshare fails")
    (tmp_path / "conf").mkdir()
    (tmp_path / "conf/server.conf").write_text("".join(f"{k}={v}\n" for k, v in OPEN.items()))
    variables = {f"QDB_{key.upper().replace('.', '_')}": value for key, value in OPEN.items()}
    turkish = f"{os.environ.get('JAVA_TOOL_OPTIONS', '')} -Duser.language=tr -Duser.country=TR"
    printed = subprocess.check_output(
        [*UNSHARE, sys.executable, "-m", __name__, tmp_path],
        cwd=Path(__file__).parents[3],
        env=os.environ | variables | {"JAVA_TOOL_OPTIONS": turkish},
        timeout=PATIENCE_SECONDS,
    )
    ready, listening = json.loads(printed)
    assert listening == sorted(f"127.0.0.1:{port}" for port in (PORT, PG_PORT, ready["http"]))


if __name__ == "__main__":
    serve(sys.argv[1])
