"""Calls of the slot tools that several test modules make."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import cli, doctor, slots
from tests.harness.slotfiles import BOOT_ID

needs_boot_id = pytest.mark.skipif(not BOOT_ID.exists(), reason="no /proc, so no id of the boot")


def readable(slot: Path) -> list[int]:
    return [f["tables"][0]["data"][0]["n"] for f in slots.dump(slot, rows=True)]


def run(*arguments: object) -> int:
    return cli.main([str(a) for a in arguments])


def answer(capsys: pytest.CaptureFixture[str], *arguments: object) -> tuple[int, Any]:
    """The exit status and the JSON of a command."""
    capsys.readouterr()
    return run(*arguments, "--json"), json.loads(capsys.readouterr().out)


def numbers(text: object) -> list[int]:
    """The numbers that a message names, such as the first and last FSN of a loss."""
    return [int(n) for n in re.findall(r"(?<![\w.-])\d+(?![\w-])", str(text))]


def findings(sf_dir: Path) -> list[doctor.Finding]:
    """What the doctor says about the slot of `make_slot`."""
    return [f for f in doctor.examine(sf_dir).findings if f.about == "app-0"]


def assert_doctor_advises_repair(sf_dir: Path) -> None:
    finding = findings(sf_dir)[-1]
    assert (finding.level, "slots repair" in finding.todo) == (doctor.ACTION, True)


def missing(slot: Path) -> list[tuple[int, int]]:
    return [(m.from_fsn, m.to_fsn) for m in slots.inspect(slot).missing]


def refused_for(slot: Path) -> list[int]:
    """The first and last FSN that a refusal names."""
    report = slots.inspect(slot)
    assert report.verdict == slots.REFUSED
    return numbers(report.reason)[:2]
