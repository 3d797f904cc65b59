"""A process that writes slots with one of the clients, so that it can be killed.

It reads one JSON command a line, and answers each with null or the text of its error.
"""

from __future__ import annotations

import json
import subprocess
import sys
from typing import Any

from integration.proofs.interop import rows
from integration.proofs.interop.senders import SENDERS

FRAME_ROWS = 50


class ClientError(Exception):
    """A command failed in the client."""


class Client:
    """The parent's handle of such a process."""

    def __init__(self, who: str) -> None:
        self.who = who
        self._process = subprocess.Popen(
            [sys.executable, "-m", __name__, who],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )

    def call(self, *command: Any) -> None:
        assert self._process.stdin and self._process.stdout
        print(json.dumps(command), file=self._process.stdin, flush=True)
        error = json.loads(self._process.stdout.readline() or '"the process has ended"')
        if error:
            raise ClientError(f"{self.who}, {command[0]}: {error}")

    def kill(self) -> None:
        self._process.kill()
        self._process.communicate()


class _Senders:
    def __init__(self, who: str) -> None:
        self._new = SENDERS[who]
        self._open: dict[int, Any] = {}

    def open(self, case: int, conf: str) -> None:
        self._open[case] = self._new(conf)

    def write(self, case: int, first: int, end: int, distinct: int) -> None:
        sender = self._open[case]
        for n in range(first, end):
            at, symbol, key = rows.START + n, rows.symbol(n, distinct), {"slot": case, "n": n}
            sender.row(rows.TABLE, at, symbol, key | {"d": n / 8}, {})
            if n % rows.TYPED_EVERY == 0:
                given = {kind: value for kind, value in rows.typed(n).items() if value is not None}
                sender.row(rows.TYPED, at, symbol, key, given)
            if (n + 1) % FRAME_ROWS == 0:
                sender.flush()

    def drain(self, case: int) -> None:
        if not self._open[case].drain():
            raise TimeoutError("not acknowledged")

    def close(self, case: int) -> None:
        self._open.pop(case).close()


def _serve(who: str) -> None:
    senders = _Senders(who)
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        try:
            getattr(senders, name)(*arguments)
            answer = None
        except Exception as error:
            answer = f"{type(error).__name__}: {error}"
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    _serve(sys.argv[1])
