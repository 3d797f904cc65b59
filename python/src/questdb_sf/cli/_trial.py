"""The commands ``questdb-sf server`` and ``demo``."""

from __future__ import annotations

import argparse
import contextlib
import json
import math
import subprocess
import sys
from pathlib import Path

from questdb_sf._engine import commands
from questdb_sf._text.output import say
from questdb_sf._trial import server, signals
from questdb_sf.errors import DeliveryError, ErrorCode

PORT, PG_PORT = 9000, 8812


def port(text: str) -> int:
    """Parses the value of a port option."""
    if not (text.isascii() and text.isdigit() and int(text) < 65536):
        raise argparse.ArgumentTypeError(f"{text!r} is not a port from 0 to 65535")
    return int(text)


def serve(options: argparse.Namespace) -> int:
    """Runs the trial server until a signal comes, and then returns 0."""
    if "--help" in options.extra:
        return subprocess.run([*server.command(), "--help"], check=False).returncode
    given = {"--root": options.dir, "--host": server.LOOPBACK}
    given |= zip(options.extra[::2], options.extra[1::2], strict=False)
    pg_port = options.pg_port
    if pg_port is None:
        pg_port = PG_PORT if options.port == PORT and not server.refusal(PG_PORT) else 0
    local = server.LocalServer(
        Path(given["--root"]).expanduser().resolve(),
        options.port,
        pg_port=pg_port,
        host=given["--host"],
        arguments=options.extra,
    )
    with contextlib.suppress(signals.Interrupted), signals.deferred():
        try:
            local.start()
            _announce(local, options.json)
            signals.wait("a signal", local.check, math.inf)
        finally:
            local.stop()
    return 0


def _announce(local: server.LocalServer, as_json: bool) -> None:
    for line in (
        f"This is {server.DESCRIPTION}.",
        f"  addr        {local.addr}",
        f"  console     http://{local.addr}/index.html",
        f"  PostgreSQL  {server.LOOPBACK}:{local.ready['pg']} (user admin, password quest, database qdb)",
        f"  data        {local.directory} (kept when the server stops)",
        "Ready. Ctrl-C stops it.",
    ):
        say(line, file=sys.stderr if as_json else sys.stdout)
    if as_json:
        print(json.dumps({**local.ready, "addr": local.addr, "dir": str(local.directory)}))
    sys.stdout.flush()


def show_demo(options: argparse.Namespace) -> int:
    """Returns 0 if every row arrived once and unchanged, else 1."""
    from questdb_sf._trial import demo, rows

    if options.addr is None:
        return demo.main(rows.readings, keep=options.keep, as_json=options.json)
    connect_string = commands.connect_string(options.addr)
    # The sink would wait for a server that is away.
    for finding in commands.check(connect_string)["findings"]:
        if finding["level"] == "error":
            todo = f"; {finding['todo']}" if finding["todo"] else ""
            raise DeliveryError(
                ErrorCode.CONNECT_FAILED, f"{finding['about']}: {finding['what']}{todo}"
            )
    return demo.main(rows.readings, connect_string, options.keep, options.json)
