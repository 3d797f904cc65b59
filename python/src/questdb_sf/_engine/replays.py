"""Sends dead letters through a JVM that takes them batch by batch."""

from __future__ import annotations

import base64
import contextlib
import json
import sys
import threading
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, TypeVar

from questdb_sf._engine import commands

_KEPT_LINES = 200
_Self = TypeVar("_Self", bound="_Program")


class _Program:
    """A context manager. An empty line ends each request, and the answer is a line of JSON."""

    def __init__(self, name: str, server: str) -> None:
        self._process = commands.start(f"org.questdbsf.command.{name}", server)
        self._said: deque[str] = deque(maxlen=_KEPT_LINES)
        self._listener = threading.Thread(target=self._listen, daemon=True)
        self._listener.start()

    def _listen(self) -> None:
        assert self._process.stderr is not None
        with self._process.stderr as log:
            for raw in log:
                line = raw.decode(errors="replace").rstrip()
                if "admission.ColumnRules" in line:  # no answer says that texts were padded
                    print(line, file=sys.stderr)
                else:
                    self._said.append(line)

    def _ask(self, lines: Iterable[bytes]) -> Any:
        """Returns the answer, or None if the process has ended."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        with contextlib.suppress(OSError):  # a broken pipe, or EINVAL on Windows: no answer follows
            self._process.stdin.writelines(line + b"\n" for line in lines)
            self._process.stdin.write(b"\n")
            self._process.stdin.flush()
        for answer in self._process.stdout:
            try:
                return json.loads(answer)
            except ValueError:  # the JVM prints its fatal errors here, perhaps after half an answer
                self._said.append(answer[-200:].decode(errors="replace"))
        return None

    def _why_ended(self) -> str:
        status = self._process.wait()
        self._listener.join()
        return commands.describe_exit(status, self._said)

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        if exc_info[0] is not None:
            self._process.kill()  # it may be waiting for a server, and nobody would record its answer
        for pipe in (self._process.stdin, self._process.stdout):
            assert pipe is not None
            with contextlib.suppress(OSError):
                pipe.close()
        self._process.wait()
        self._listener.join()


class RowReplay(_Program):
    """Sends rows through ``ReplayCommand``, which describes the lines."""

    def __init__(self, server: str) -> None:
        super().__init__("ReplayCommand", server)

    def send(self, lines: Sequence[str]) -> tuple[list[str | None], int]:
        """Sends a batch and waits for the server.

        Returns for each line why it was not sent, or None, and the number of outdated rows.
        """
        answer = self._ask(line.encode() for line in lines)
        if answer is None:
            return [f"{self._why_ended()}; the server may have stored the row"] * len(lines), 0
        return answer[:-1], answer[-1]


class FrameReplay(_Program):
    """Sends frames through ``FramesCommand``, which describes the report.

    :param flags: ``replace``, and the replay's options about units, with the ``columns`` that they may name
    """

    def __init__(self, server: str, flags: Mapping[str, Any]) -> None:
        super().__init__("FramesCommand", server)
        self._flags = flags
        self._error: str | None = None

    def send(
        self, frames: Sequence[bytes], tables: Mapping[str, bool], version: str | None
    ) -> dict[str, Any]:
        """Sends a run and waits for the server. After an error it sends nothing, so that frames keep their order.

        :param tables: for each table, whether its frames were written with ``record_types=off``
        :param version: the ``version_column`` of a single frame
        """
        if self._error is None:
            options = {**self._flags, "version_column": version}
            head = (sorted(tables), [name for name in tables if tables[name]], options)
            lines = [*(json.dumps(part).encode() for part in head), *map(base64.b64encode, frames)]
            report: dict[str, Any] | None = self._ask(lines)
            if report is not None:
                self._error = report["error"]
                return report
            self._error = f"{self._why_ended()}; the server may have stored the frame"
        return {"acked_fsn": -1, "error": self._error, "refused": []}
