"""The commands ``questdb-sf slots`` and ``questdb-sf frame``."""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

from questdb_sf import doctor, frames, slot_commands, slots
from questdb_sf._engine import commands
from questdb_sf._platform import quoted
from questdb_sf._text import saved
from questdb_sf._text.output import print_table, say, say_row
from questdb_sf._text.times import TIMESTAMP, readable
from questdb_sf.slots import _side_files

_MAX_HEX_BYTES = 1 << 27


def list_slots(options: argparse.Namespace) -> int:
    reports = slots.list_slots(options.sf_dir)
    if options.json:
        print(json.dumps([r.to_json() for r in reports]))
    elif not reports:
        say(f"no slots in {options.sf_dir}{doctor.sf_dir_hint(options.sf_dir)}")
    else:
        print_table(
            ("slot", "format", "verdict", "unacked frames", "bytes torn", "held by", "failed"),
            [
                (
                    r.slot,
                    r.format,
                    r.verdict,
                    r.waiting if r.countable else "?",
                    r.torn_bytes,
                    (r.pid or "?") if r.held else "-",
                    (r.failed or "yes").splitlines()[0] if r.failed is not None else "-",
                )
                for r in reports
            ],
        )
        for report in reports:
            if report.verdict == slots.BLOCKED:
                say(f"blocked    {report.slot}: {report.reason}")
            _print_outage(Path(options.sf_dir, report.slot), report)
    return _status(reports)


def _print_outage(slot: Path, report: slots.SlotReport) -> None:
    outage = _side_files.properties(slot / ".outage")
    if outage and (report.held or report.waiting):
        say(
            f"outage     {report.slot} recorded an outage of {outage.get('host', 'its server')}; "
            f"run questdb-sf doctor {quoted(slot.resolve().parent)}"
        )


def show(options: argparse.Namespace) -> int:
    report = slots.inspect(options.slot)
    if options.json:
        print(json.dumps(report.to_json()))
        return _status([report])
    say(f"slot       {report.slot} (format {report.format})")
    say(f"verdict    {report.verdict}" + (f": {report.reason}" if report.reason else ""))
    if report.verdict == slots.UNREADABLE:
        return _status([report])
    if report.newer:
        say(
            f"newer      {report.newer}: this version cannot send it; drain it with the program that wrote it"
        )
    if report.failed is not None:
        say(f"failed     {report.failed}")
    say(f"lock       {f'held by PID {report.pid}' if report.held else 'free'}")
    say(f"frames     {_describe_frames(report)}")
    _print_outage(Path(options.slot), report)
    say(f"symbols    {report.symbols}")
    print()
    print_table(
        ("segment", "base FSN", "frames", "valid end", "torn bytes"),
        [(s.file, s.base_fsn, s.frames, s.valid_end, s.torn_bytes) for s in report.segments],
    )
    return _status([report])


def _describe_frames(report: slots.SlotReport) -> str:
    if report.base_fsn is None:
        return "none that recovery would send"
    acked = "none acknowledged" if report.acked_fsn < 0 else f"acknowledged to {report.acked_fsn}"
    return f"FSN {report.base_fsn} to {report.published_fsn}, {acked}, {report.waiting} pending"


def verify(options: argparse.Namespace) -> int:
    reports = slots.list_slots(options.sf_dir)
    bad: dict[str, dict[str, str | None]] = {
        "refused": {r.slot: r.reason for r in reports if r.verdict == slots.REFUSED},
        "newer": {r.slot: r.newer for r in reports if r.newer},
        "unreadable": {r.slot: r.reason for r in reports if r.verdict == slots.UNREADABLE},
        "blocked": {r.slot: r.reason for r in reports if r.verdict == slots.BLOCKED},
    }
    if options.json:
        print(json.dumps({"slots": len(reports), **bad}))
    else:
        for what, named in bad.items():
            for slot, reason in named.items():
                say(f"{what}: {slot}: {reason}")
        say(
            f"{len(reports)} slots checked, {len(bad['refused'])} refused, {len(bad['newer'])} in a newer format that "
            f"this version cannot send, {len(bad['unreadable'])} unreadable, {len(bad['blocked'])} blocked"
        )
    return 1 if bad["newer"] else _status(reports)


def dump(options: argparse.Namespace) -> int:
    for line in slots.dump(options.slot, rows=options.rows):
        if options.json:
            print(json.dumps(line))
            continue
        tables = ", ".join(f"{t['table']} ({t['rows']} rows)" for t in line.get("tables", []))
        what = tables or line.get("malformed", "no tables")
        say(
            f"FSN {line['fsn']}  {line['segment']}+{line['offset']}  {line['length']} bytes  {what}"
        )
        for block in line.get("tables", []) if options.rows else []:
            for row in readable(block):
                say_row(row)
    return _damage([slots.inspect(options.slot)])


def extract(options: argparse.Namespace) -> int:
    if options.file == "-":
        count, rows = slot_commands.extract(options.slot, sys.stdout)
    else:
        descriptor = os.open(options.file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        with os.fdopen(descriptor, "w", encoding="utf-8") as out:
            count, rows = slot_commands.extract(options.slot, out)
    report = slots.inspect(options.slot)
    say(f"{count} frames with {rows} rows; the slot is {report.verdict}", file=sys.stderr)
    if options.json and options.file != "-":
        print(json.dumps({"frames": count, "rows": rows, "verdict": report.verdict}))
    return _damage([report])


def drain(options: argparse.Namespace) -> int:
    # Progress, and why it ended, went to standard error.
    status, report = commands.drain(
        Path(options.slot),
        options.connect_string,
        options.any_target,
        dead_letters=options.dead_letters,
        timestamp_unit=options.timestamp_unit,
    )
    if options.json:
        print(json.dumps(report))
    return status


def repair(options: argparse.Namespace) -> int:
    run = slot_commands.repair if options.yes else slot_commands.plan_repair
    plan = run(options.slot)
    if options.json:
        print(json.dumps({**asdict(plan), "done": bool(options.yes and plan.given_up)}))
    elif not plan.given_up:
        say("nothing to repair: recovery accepts it")
    else:
        say(f"{'kept' if options.yes else 'would keep'}: {plan.kept_frames} frames")
        for what in plan.given_up:
            say(f"{'discarded' if options.yes else 'would discard'}: {what}")
    if not plan.given_up:
        return 0
    if options.yes:
        if plan.aside or plan.cut:
            say("the original files are kept in the slot as .corrupt", file=sys.stderr)
        if slots.inspect(options.slot).failed is not None:
            say(
                f"to allow sending: questdb-sf slots clear-failed {quoted(options.slot)}",
                file=sys.stderr,
            )
        return 0
    say(
        f"Nothing was changed. First save the readable frames: questdb-sf slots extract {quoted(options.slot)} "
        "FILE. Then run this again with --yes.",
        file=sys.stderr,
    )
    return 1


def quarantine(options: argparse.Namespace) -> int:
    renamed = slot_commands.quarantine(options.slot)
    say(json.dumps({"slot": str(renamed)}) if options.json else f"quarantined as {renamed}")
    return 0


def clear_failed(options: argparse.Namespace) -> int:
    reason = slot_commands.clear_failed(options.slot)
    if options.json:
        print(json.dumps({"cleared": reason is not None, "reason": reason}))
    else:
        say("the slot has no .failed" if reason is None else f"cleared failure: {reason}")
    return 0


def decode(options: argparse.Namespace) -> int:
    try:
        message = bytes.fromhex(_standard_input() if options.hex == "-" else options.hex)
    except ValueError as error:
        raise frames.MalformedMessage(f"not hexadecimal: {error}") from error
    decoded = frames.decode(message).to_json()
    if options.json:
        print(json.dumps(decoded))
        return 0
    say(f"flags 0x{decoded['flags']:02x}")
    for block in decoded["tables"]:
        print()
        say(f"{block['table']}: {block['rows']} rows")
        rows = readable(block)
        names = [c["name"] or TIMESTAMP for c in block["columns"]]
        print_table(
            [f"{n} {c['type']}" for n, c in zip(names, block["columns"], strict=True)],
            [[row[n] for n in names] for row in rows],
        )
    return 0


def _standard_input() -> str:
    content = sys.stdin.buffer.read(_MAX_HEX_BYTES + 1)
    if len(content) > _MAX_HEX_BYTES:
        raise ValueError(f"the input is larger than the limit of {_MAX_HEX_BYTES} bytes")
    return saved.decode(content)


def _status(reports: Sequence[slots.SlotReport]) -> int:
    return _damage(reports) or int(any(r.verdict == slots.BLOCKED for r in reports))


def _damage(reports: Sequence[slots.SlotReport]) -> int:
    verdicts = {r.verdict for r in reports}
    return 1 if slots.REFUSED in verdicts else 2 if slots.UNREADABLE in verdicts else 0
