"""A process that writes slots with one of the two clients, so that it can be killed.

It reads one JSON command a line, and answers each with null or the text of its error.
"""

from __future__ import annotations

import json
import subprocess
import sys
from typing import Any

OURS, THEIRS = "ours", "theirs"
TABLE = "interop"
START = 1_767_225_600_000_000
FRAME_ROWS = 50
WAIT_SECONDS = 120


def symbol(n: int, distinct: int) -> str:
    """Every other row may bring a new symbol; the rest need one from far earlier."""
    return f"sé-{(n // 2 if n % 2 == 0 else n // 8) % distinct}"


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
        self._ours = who == OURS
        self._open: dict[int, Any] = {}
        if self._ours:
            from questdb_sf import Micros, Sender
        else:
            from questdb import Sender  # type: ignore[no-redef]
            from questdb import TimestampMicros as Micros  # type: ignore[no-redef]
        self._sender: Any = Sender
        self._micros: Any = Micros

    def open(self, case: int, conf: str) -> None:
        self._open[case] = self._sender.from_conf(conf).__enter__()

    def write(self, case: int, first: int, end: int, distinct: int) -> None:
        sender = self._open[case]
        for n in range(first, end):
            sender.row(
                TABLE,
                symbols={"s": symbol(n, distinct)},
                columns={"slot": case, "n": n, "d": n / 8},
                at=self._micros(START + n),
            )
            if (n + 1) % FRAME_ROWS == 0:
                sender.flush()

    def drain(self, case: int) -> None:
        sender = self._open[case]
        if self._ours:
            drained = sender.drain(WAIT_SECONDS)
        else:
            drained = sender.await_acked_fsn(sender.published_fsn(), WAIT_SECONDS * 1000)
        if not drained:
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
