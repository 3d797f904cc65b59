"""The commands ``questdb-sf check`` and ``doctor``."""

from __future__ import annotations

import argparse
import json
import os
import re
from dataclasses import asdict
from pathlib import Path
from typing import Any

from questdb_sf import _extras, doctor
from questdb_sf._engine import commands
from questdb_sf._text.output import print_findings, say
from questdb_sf.errors import ConfigError, ErrorCode

_ADDR = "QUESTDB_ADDR"
_NO_SERVER = doctor.Finding(
    doctor.WARNING,
    "server",
    "none was checked; no process of this user on this host has had rows waiting for 10 s or more",
    "questdb-sf doctor --addr HOST:PORT; with commit_on=store, also questdb-sf doctor SF_DIR",
)
_SETTINGS = "settings"
"""The ``about`` value of the engine's findings on invalid options."""


def check(options: argparse.Namespace) -> int:
    """Returns 0 if rows can reach their table, 1 if they cannot, 2 if the check could not run."""
    server = commands.connect_string(options.server, options.option or ())
    if options.schema is None:
        if options.option:
            raise _usage("--option requires --schema")
        report = commands.check(server, *([options.table] if options.table else []), features=True)
    else:
        if options.table is None:
            raise _usage("--schema needs a table: questdb-sf check ADDR TABLE --schema FILE")
        require_values(options.option)
        report = commands.check_schema(server, options.table, Path(options.schema), options.option)
    found = report["findings"]
    if options.json:
        print(json.dumps(report))
    else:
        print_findings(found)
    errors = [one for one in found if one["level"] == "error"]
    if any(one["about"] in (_SETTINGS, "connect string") for one in errors):
        return 2
    return 1 if errors else 0


def _usage(message: str) -> ConfigError:
    return ConfigError(ErrorCode.CONFIG_MISSING, message)


def require_values(pairs: list[str]) -> None:
    if bad := [one for one in pairs if "=" not in one]:
        raise _usage(f"--option {bad[0]} has no value; write --option {bad[0]}=...")


def _is_address(text: str) -> bool:
    if text.startswith(("ws::", "wss::")):
        return True
    return (
        bool(re.fullmatch(r"(\w+://)?[^/]{1,249}:\d{1,5}(/.{0,249})?", text))
        and not Path(text).exists()
    )


def diagnose(options: argparse.Namespace) -> int:
    """Returns 1 if an operator must act, else 0."""
    found = doctor.environment()
    diagnosis = None
    sf_dir, addr = options.sf_dir, options.addr
    if sf_dir is not None and addr is None and _is_address(str(sf_dir)):
        sf_dir, addr = None, str(sf_dir)
    if sf_dir is not None:
        diagnosis = doctor.examine(sf_dir)
        found += diagnosis.findings
    else:
        addr = addr or os.environ.get(commands.CONNECT_STRING_VARIABLE) or os.environ.get(_ADDR)
        found += doctor.outages() or ([] if addr else [_NO_SERVER])
    if addr:
        found += doctor.server(addr)
    # The probe takes seconds, which an operator with an outage should not wait for.
    if sf_dir is None and all(one.level != doctor.ACTION for one in found):
        found += _extras.findings()
    if options.json:
        body: dict[str, Any] = {} if diagnosis is None else diagnosis.to_json()
        print(json.dumps({**body, "findings": [asdict(one) for one in found]}))
    else:
        if diagnosis is not None:
            unreadable = diagnosis.unreadable_slots
            unknown = (
                f", not counting {unreadable} unreadable or refused slots" if unreadable else ""
            )
            say(
                f"{diagnosis.sf_dir}: {diagnosis.file_system}, {diagnosis.free_bytes >> 20} MiB free, "
                f"{diagnosis.slots} slots, {diagnosis.unacked_rows} rows in "
                f"{diagnosis.unacked_frames} frames pending{unknown}"
            )
        print_findings(asdict(one) for one in found)
    return 1 if any(one.level == doctor.ACTION for one in found) else 0
