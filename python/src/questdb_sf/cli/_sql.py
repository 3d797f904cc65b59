"""The command ``questdb-sf sql``. It shows the report of ``org.questdbsf.statement.SqlCommand``."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import sys
from pathlib import Path
from typing import Any

from questdb_sf._engine import commands
from questdb_sf._text import output, saved, shown, statements
from questdb_sf.errors import ConfigError, ErrorCode, QuestDBSfError, SetupError

_INTERRUPTED = 130
_NOT_RUN = frozenset({*ConfigError.codes, ErrorCode.CONNECT_FAILED, ErrorCode.AUTH_FAILED})
_CHECK = "Check whether the statement took effect before you run it again."


def run(options: argparse.Namespace) -> int:
    """Returns 0 on success, 1 if the statement failed or its outcome is unknown, and 130 after Ctrl-C."""
    server = commands.connect_string(options.server)
    try:
        sql = _statement(options.statement)
    except KeyboardInterrupt:
        return _INTERRUPTED
    status = 0
    try:
        report = _report(server, sql)
    except KeyboardInterrupt:
        report, status = _unknown("the command was interrupted"), _INTERRUPTED
    if error := report.get("error"):
        if ErrorCode(error["code"]) in _NOT_RUN:
            raise QuestDBSfError(ErrorCode(error["code"]), error["message"])
        status = status or 1
    try:
        _show(report, options.json)
    except KeyboardInterrupt:
        return _INTERRUPTED
    except BrokenPipeError:
        # The outcome stands. Python would fail again when it flushes at its exit.
        with contextlib.suppress(OSError), Path(os.devnull).open("wb") as nowhere:
            os.dup2(nowhere.fileno(), sys.stdout.fileno())
    return status


def _statement(argument: str | None) -> str:
    if argument is not None and argument != "-":
        statements.require_unicode(argument)
        return argument
    if sys.stdin is None or (argument is None and sys.stdin.isatty()):
        raise ConfigError(
            ErrorCode.CONFIG_MISSING, "pass a statement after the server, or on standard input"
        )
    try:
        return saved.decode(sys.stdin.buffer.read())
    except saved.NotText as error:
        raise ConfigError(ErrorCode.CONFIG_INVALID_VALUE, f"standard input {error}") from None


def _report(server: str, sql: str) -> dict[str, Any]:
    commands.java()
    try:
        return commands.sql(server, sql)
    except SetupError as error:
        if error.code != ErrorCode.JAVA_MISSING or "UnsupportedClassVersionError" in error.message:
            raise
        return _unknown(error.message)  # the JVM has died, perhaps after it sent the statement


def _unknown(reason: str) -> dict[str, Any]:
    return {"error": {"code": str(ErrorCode.OUTCOME_UNKNOWN), "message": f"{reason}. {_CHECK}"}}


def _show(report: dict[str, Any], as_json: bool) -> None:
    if as_json:
        print(json.dumps(report))
    elif error := report.get("error"):
        output.say(f"questdb-sf: {error['code']}: {error['message']}", sys.stderr)
    elif report["columns"]:
        _print_table(report["columns"], report["rows"])
    else:
        print("OK")
    sys.stdout.flush()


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
