"""The commands ``questdb-sf dlq``. They never hold all files, rows or reasons in memory."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterable, Iterator
from contextlib import closing
from itertools import chain, islice, starmap
from pathlib import Path

from questdb_sf import dead_letters
from questdb_sf._text.output import aligner, say, say_row
from questdb_sf.cli._server import require_values
from questdb_sf.dead_letters import _options, _replay
from questdb_sf.dead_letters._index import indexed
from questdb_sf.dead_letters._spill import Spool
from questdb_sf.errors import ConfigError, ErrorCode

_HEAD = ("file", "kind", "rows", "tables", "at", "why")
_NO_TABLE = "(no table named)"


def list_letters(options: argparse.Namespace) -> int:
    """Returns 0, even if there are dead letters."""
    with indexed(options.directory) as letters:
        if options.json:
            sys.stdout.writelines(_json_array([json.dumps(one.to_json())] for one in letters))
            print()
        elif not letters:
            say(f"no dead letters in {options.directory}")
        else:
            # The reasons are in the last column, whose width does not matter.
            brief = letters.brief(dead_letters.ROWS, dead_letters.FRAME)
            padded = aligner(chain([_HEAD], map(_cells, brief)))
            for row in chain([_HEAD], map(_cells, letters)):
                print(padded(row))
    return 0


def _cells(letter: dead_letters.DeadLetter) -> tuple[object, ...]:
    return (
        letter.file.name,
        letter.kind,
        letter.rows,
        ", ".join(letter.tables) or _NO_TABLE,
        f"{letter.at:%Y-%m-%d %H:%M:%S} UTC",
        letter.reason.splitlines()[0] if letter.reason else "",
    )


def _json_array(elements: Iterable[Iterable[str]]) -> Iterator[str]:
    """Yields a JSON array in pieces, given the pieces of each element."""
    yield "["
    for index, pieces in enumerate(elements):
        if index:
            yield ", "
        yield from pieces
    yield "]"


def show_letters(options: argparse.Namespace) -> int:
    """Prints every row of every file."""
    with indexed(options.directory) as letters:
        lines = ((letter, line) for letter in letters for line in dead_letters.show(letter))
        for letter, line in lines:
            if options.json:
                print(json.dumps({"file": str(letter.file), **line}))
                continue
            table = line["table"] or _NO_TABLE
            place = f"{table}.{line['column']}" if line.get("column") else table
            where = f" row {line['row_number']}" if "row_number" in line else ""
            say(f"{letter.file.name}{where}: {place}: {line['reason']}")
            say_row(line["row"])
    return 0


def replay_letters(options: argparse.Namespace) -> int:
    """Returns 0 if all dead letters were sent, else 1."""
    require_values(options.option)
    corrected = dict(one.split("=", 1) for one in options.option)
    if len(corrected) < len(options.option):
        raise ConfigError(
            ErrorCode.CONFIG_CONFLICT,
            "--option has one key twice; give it once, as in --option json_nulls=ground,n/a",
        )
    names = ("table", "timestamp", "table_column", "timestamp_unit", "time_precision")
    given = _options.added({name: getattr(options, name) for name in names}, corrected)
    flags = {**given, "replace": options.replace}
    # Nothing is printed before the end, so that a closed pipe cannot stop the replay.
    with (
        closing(Spool()) as files,
        closing(Spool()) as reasons,
        closing(_replay.outcomes(options.directory, options.to, flags)) as outcomes,
    ):
        for outcome, left in outcomes:
            before = len(reasons)
            for why in left:
                reasons.append(why)
            files.append((vars(outcome) | {"left": []}, len(reasons) - before))
        lines = iter(reasons)
        reports = ((dead_letters.Replay(**fields), islice(lines, count)) for fields, count in files)
        if options.json:
            sys.stdout.writelines(_json_array(starmap(_outcome_json, reports)))
            print()
        elif not files:
            say(f"no dead letters in {options.directory}")
        else:
            for outcome, left in reports:
                _say_outcome(outcome, left)
        return 1 if reasons else 0


def _outcome_json(outcome: dead_letters.Replay, left: Iterable[str]) -> Iterator[str]:
    yield f'{{"file": {json.dumps(outcome.file)}, "sent": {outcome.sent}, "left": '
    yield from _json_array([json.dumps(why)] for why in left)
    yield f', "repeated": {outcome.repeated}, "outdated": {outcome.outdated}}}'


def _say_outcome(outcome: dead_letters.Replay, left: Iterable[str]) -> None:
    repeated = f"; {outcome.repeated} were sent before" if outcome.repeated else ""
    outdated = f", of which {outcome.outdated} were outdated" if outcome.outdated else ""
    say(f"{Path(outcome.file).name}: {outcome.sent} rows sent{outdated}{repeated}")
    for why in left:
        say(f"    not sent: {why}")
