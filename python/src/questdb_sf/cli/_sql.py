"""The command ``questdb-sf sql``. It drives ``org.questdbsf.statement.SqlCommand``, and shows its answers."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from questdb_sf._engine import commands
from questdb_sf._text import output, saved, shown, statements
from questdb_sf.errors import ConfigError, ErrorCode, QuestDBSfError, SetupError

_INTERRUPTED = 130
_NOT_RUN = frozenset({*ConfigError.codes, ErrorCode.CONNECT_FAILED, ErrorCode.AUTH_FAILED})
_CHECK = "Check whether the statement took effect before you run it again."

_Answer = dict[str, Any]


def run(options: argparse.Namespace) -> int:
    """Returns 0 on success, 1 if a statement failed or its outcome is unknown, and 130 after Ctrl-C."""
    server = commands.connect_string(options.server)
    try:
        request = _request(options.statement, options.file)
    except KeyboardInterrupt:
        return _INTERRUPTED
    report = _Report(options.json, names_lines=options.file is not None)
    status = 0
    with _engine(server) as engine:
        try:
            error = _run_all(engine, request, report)
        except KeyboardInterrupt:
            if report.lines and report.is_complete():
                return _INTERRUPTED
            error, status = _unknown("the command was interrupted")["error"], _INTERRUPTED
    if error and not report.results and ErrorCode(error["code"]) in _NOT_RUN:
        raise QuestDBSfError(ErrorCode(error["code"]), report.placed(error["message"]))
    try:
        report.finish(error)
    except KeyboardInterrupt:
        return _INTERRUPTED
    return status or int(error is not None)


def _request(argument: str | None, file: str | None) -> dict[str, Any]:
    if argument is not None and file is not None:
        raise ConfigError(ErrorCode.CONFIG_CONFLICT, "pass a statement or --file, but not both")
    if argument is not None and argument != "-":
        statements.require_unicode(argument)
        return {"sql": argument, "several": False}
    if file is not None and file != "-":
        source, content = f"the file '{file}'", Path(file).read_bytes()
    elif sys.stdin is None or (argument is None and file is None and sys.stdin.isatty()):
        raise ConfigError(
            ErrorCode.CONFIG_MISSING,
            "pass a statement after the server, a file with -f, or statements on standard input",
        )
    else:
        source, content = "standard input", sys.stdin.buffer.read()
    try:
        # Some Windows programs end a text with Ctrl-Z.
        return {"sql": saved.decode(content).removesuffix("\x1a"), "several": True}
    except saved.NotText as error:
        raise ConfigError(ErrorCode.CONFIG_INVALID_VALUE, f"{source} {error}") from None


@contextlib.contextmanager
def _engine(server: str) -> Iterator[subprocess.Popen[bytes]]:
    engine = commands.start_sql(server)
    with contextlib.suppress(BrokenPipeError), engine:
        try:
            yield engine
        finally:
            engine.kill()


def _run_all(
    engine: subprocess.Popen[bytes], request: dict[str, Any], report: _Report
) -> dict[str, str] | None:
    """Returns the first error."""
    answer = _ask(engine, json.dumps(request), report.warn)
    report.lines = answer.get("lines", [])
    for _ in report.lines:
        answer = _ask(engine, "", report.warn)
        if "error" in answer:
            break
        report.add(answer)
    return answer.get("error")


def _ask(
    engine: subprocess.Popen[bytes], request: str, warn: Callable[[str, str], None]
) -> _Answer:
    assert engine.stdin and engine.stdout and engine.stderr
    with contextlib.suppress(OSError):  # a JVM that has died is explained below
        engine.stdin.write(request.encode() + b"\n")
        engine.stdin.flush()
    said = []
    for line in engine.stdout:
        try:
            answer = json.loads(line)
        except ValueError:
            answer = None
        if not isinstance(answer, dict):
            said.append(line)  # a note of the JVM itself
        elif "warning" in answer:
            warn(answer["warning_code"], answer["warning"])
        else:
            return answer
    text = b"\n".join([engine.stderr.read(), *said]).decode(errors="replace")
    reason = commands.describe_exit(engine.wait(), text.splitlines())
    if "UnsupportedClassVersionError" in reason:
        raise SetupError(ErrorCode.JAVA_MISSING, reason)
    return _unknown(reason)  # the JVM has died, perhaps after it sent the statement


def _unknown(reason: str) -> _Answer:
    return {"error": {"code": str(ErrorCode.OUTCOME_UNKNOWN), "message": f"{reason}. {_CHECK}"}}


class _Report:
    """Prints results and warnings as they come, or one JSON document at the end."""

    def __init__(self, as_json: bool, *, names_lines: bool) -> None:
        self._as_json = as_json
        self._names_lines = names_lines
        self._warnings: list[str] = []
        self._warning_codes: list[str] = []
        self.lines: list[int] = []
        self.results: list[dict[str, Any]] = []

    def is_complete(self) -> bool:
        return len(self.results) == len(self.lines)

    def placed(self, message: str) -> str:
        """Adds the line of the statement that is running."""
        if self.is_complete() or not (self._names_lines or len(self.lines) > 1):
            return message
        return f"statement at line {self.lines[len(self.results)]}: {message}"

    def warn(self, code: str, warning: str) -> None:
        self._warning_codes.append(code)
        self._warnings.append(self.placed(warning))
        with contextlib.suppress(BrokenPipeError):
            output.say(f"questdb-sf: warning: [{code}] {self._warnings[-1]}", sys.stderr)

    def add(self, answer: _Answer) -> None:
        kept = {"columns": answer["columns"], "rows": answer["rows"]} if self._as_json else {}
        self.results.append(kept)
        if self._as_json:
            return
        with _printing():
            if answer["definitions"]:
                _print_definitions(answer["definitions"])
            elif answer["columns"]:
                _print_table(answer["columns"], answer["rows"])
            else:
                print("OK")

    def finish(self, error: dict[str, str] | None) -> None:
        document: dict[str, Any] = {}
        done = len(self.results)
        if len(self.lines) > 1:
            pairs = zip(self.lines, self.results, strict=False)
            document["results"] = [{"line": line, **result} for line, result in pairs]
        elif self.results:
            document |= self.results[0]
        if error:
            error = document["error"] = {**error, "message": self.placed(error["message"])}
            if len(self.lines) > 1:
                document["error"]["line"] = self.lines[done]
        if self._warnings:
            document["warnings"] = self._warnings
            document["warning_codes"] = self._warning_codes
        with _printing():
            if self._as_json:
                print(json.dumps(document))
            elif error:
                output.say(f"questdb-sf: {error['code']}: {error['message']}", sys.stderr)
                if len(self.lines) > 1:
                    count = f"{done} of {len(self.lines)} statements"
                    output.say(f"questdb-sf: stopped after {count}", sys.stderr)


@contextlib.contextmanager
def _printing() -> Iterator[None]:
    """A reader that has gone, such as ``head``, changes neither what runs nor the exit status."""
    try:
        yield
        sys.stdout.flush()
    except BrokenPipeError:
        # Python would fail again when it flushes at its exit.
        with contextlib.suppress(OSError), Path(os.devnull).open("wb") as nowhere:
            os.dup2(nowhere.fileno(), sys.stdout.fileno())


def _print_definitions(definitions: list[str]) -> None:
    """A file or a pipe gets the exact text in UTF-8, which this command reads in any locale."""
    text = "\n".join(definitions)
    if sys.stdout.isatty() or not hasattr(sys.stdout, "buffer"):
        for line in text.split("\n"):
            print("\t".join(map(shown.text, line.split("\t"))))
    else:
        sys.stdout.buffer.write(f"{text}\n".encode())


def _print_table(columns: list[dict[str, str]], rows: list[list[Any]]) -> None:
    """Unlike :func:`output.print_table`, this shortens no value."""
    lines = [[shown.text(one["name"]) for one in columns], *([*map(_cell, row)] for row in rows)]
    widths = [max(output.width(line[i]) for line in lines) for i in range(len(columns) - 1)]
    for line in lines:
        padded = (
            cell + " " * (n - output.width(cell)) for cell, n in zip(line, widths, strict=False)
        )
        print("  ".join([*padded, line[-1]]))


def _cell(value: Any) -> str:
    return shown.text(value) if isinstance(value, str) else json.dumps(value)
