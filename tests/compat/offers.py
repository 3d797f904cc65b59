"""What the installed product offers besides Python's names: options, metrics, codes, commands and their JSON.

Each line is ``subject: word word ...``. A later release keeps a line if it has every word, or a wider range.
`record.py` runs this module with the Python of a release, so it imports nothing that a release may lack.
"""

import argparse
import importlib.util
import io
import json
import os
import re
import sys
import tempfile
import typing
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

from questdb_sf import cli, errors
from tests.harness.slotfiles import FRAME_BYTES, make_slot, message

_RANGE = re.compile(r"(.*?)(-?\d*)\.\.(-?\d*)")
_UNBOUNDED = (-(2**63), 2**63 - 1)
_CONSTANTS = ("dead_letters", "doctor", "frames", "slot_commands", "slots", "spark")


def declared(checkout):
    """All lines that need no run of a command."""
    tables = json.loads((checkout / "python/src/questdb_sf/spark/_tables.json").read_text("utf-8"))
    return [
        *(line for option in tables["options"] for line in _sink_option(option)),
        *_sender_keys((checkout / "docs/options.md").read_text("utf-8")),
        *(
            f"metric {m['key']}: {m['kind']} {m['unit'].replace(' ', '-')}"
            for m in tables["metrics"]
        ),
        *(f"code {code}: {_classes(errors.error_of(code, ''))}" for code in errors.ErrorCode),
        *_python_values(),
        *_commands(cli._parser(), "command questdb-sf"),
    ]


def _sink_option(option):
    words = [option["kind"], f"default={option['default']}", *option["words"]]
    if option["kind"] in ("INT", "MILLIS", "SIZE"):
        words.append(
            "..".join("" if n in _UNBOUNDED else str(n) for n in (option["min"], option["max"]))
        )
    for name in (option["key"], *filter(None, option["aliases"].split(","))):
        yield f"sink {name}: {' '.join(words)}"


def _sender_keys(page):
    """The page is generated from ``ConnectKey``, and a Java test fails if the two differ."""
    rows = page.partition("## Keys of the plain")[2]
    for names, value, default in re.findall(r"(?m)^\| (`.*?) \| (.*?) \| (.*?) \|", rows):
        words = [*re.findall(r"^\w+", value), *re.findall(r"`(\w+)`", value)]
        if words[0] in ("number", "milliseconds", "size"):
            span = re.search(r"(?:(\d+) to|at least (\d+)) ?(\d*)", value)
            words.append(f"{span[1] or span[2]}..{span[3]}" if span else "..")
        for name in re.findall(r"`(\w+)`", names):
            yield f"sender {name}: {' '.join(words)} default={default.strip('`')}"


def _classes(error):
    kind = error if isinstance(error, type) else type(error)
    return " ".join(base.__name__ for base in kind.__mro__[:-3])


def _python_values():
    """What a stub does not show: the values of constants, the bases of exceptions, and the kinds of events."""
    for short in _CONSTANTS:
        if importlib.util.find_spec(f"questdb_sf.{short}"):
            module = importlib.import_module(f"questdb_sf.{short}")
            for name in getattr(module, "__all__", [n for n in vars(module) if n[0] != "_"]):
                value = getattr(module, name)
                if name.isupper() and isinstance(value, str | int):
                    yield f"constant {short}.{name}: {value!r}"
                elif (
                    isinstance(value, type)
                    and issubclass(value, Exception)
                    and value.__module__.startswith(module.__name__)
                ):
                    yield f"exception {short}.{name}: {_classes(value)}"
    event = importlib.import_module("questdb_sf.spark").SinkEvent
    yield f"events: {' '.join(typing.get_args(typing.get_type_hints(event)['kind']))}"


def _commands(parser, path):
    words, arguments = [], []
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            for name, inner in action.choices.items():
                yield from _commands(inner, f"{path} {name}")
        elif action.option_strings:
            words += [flag + ("" if action.nargs == 0 else "=") for flag in action.option_strings]
        else:
            arguments.append(action)
    flags = sum(action.required for action in parser._actions if action.option_strings)
    least = sum(action.required for action in arguments)
    yield f"{path}: {' '.join(words)} arguments={least}..{len(arguments)} required-flags={flags}.."


def printed(addr, table, work):
    """Runs each command with ``--json``; a line has its exit status and keys.

    :param table: exists on the server, with a LONG ``n`` and the designated timestamp ``ts``
    """
    sf_dir = work / "sf"
    damaged = make_slot(sf_dir, (0, 3), witness=(-1, 0, 2, 2)).rename(sf_dir / "damaged")
    (segment,) = damaged.glob("*.sfa")
    data = bytearray(segment.read_bytes())
    data[24 + 2 * FRAME_BYTES - 1] ^= 0xFF
    segment.write_bytes(data)
    slot = make_slot(sf_dir, (0, 3))
    drained = make_slot(work / "drained", (0, 1), acked=0)
    letters = work / "letters"
    letters.mkdir()
    line = {"table": table, "reason": "", "row": {"n": 1, "ts": "2024-01-01T00:00:00Z"}}
    (letters / "rows-1.jsonl").write_text(json.dumps(line) + "\n")
    runs = {
        "doctor": [sf_dir],
        "frame decode": [message(1).hex()],
        "slots list": [sf_dir],
        "slots verify": [sf_dir],
        "slots show": [slot],
        "slots dump": ["--rows", slot],
        "slots extract": [slot, work / "extracted"],
        "slots repair": [damaged],
        "slots clear-failed": [damaged],
        "slots quarantine": [damaged],
        "slots drain": [
            "--any-target",
            "--connect-string",
            f"ws::addr={addr};sf_min_free_bytes=0;",
            drained,
        ],
        "check": [addr, table],
        "dlq list": [letters],
        "dlq show": [letters],
        "dlq replay": [letters, "--to", addr],
    }
    known = {line.partition(":")[0] for line in _commands(cli._parser(), "")}
    for command, arguments in runs.items():
        if f" {command}" in known:
            status, text = _run([*command.split(), "--json", *map(str, arguments)], work)
            keys = {key for line in text.splitlines() for key in _keys(json.loads(line), "")}
            yield f"json {command}: exit={status} {' '.join(sorted(keys))}".replace(table, "TABLE")


def _run(arguments, work):
    """Standard output is caught at its file descriptor too, because a command may leave it to a JVM."""
    with (work / "output").open("w+") as out, redirect_stdout(out), redirect_stderr(io.StringIO()):
        before = os.dup(1)
        os.dup2(out.fileno(), 1)
        try:
            status = cli.main(arguments)
        finally:
            os.dup2(before, 1)
            os.close(before)
        out.seek(0)
        return status, out.read()


def _keys(value, path):
    if isinstance(value, list):
        for element in value:
            yield from _keys(element, f"{path}[]")
    elif isinstance(value, dict):
        for key, inner in value.items():
            yield f"{path}.{key}"
            yield from _keys(inner, f"{path}.{key}")


def breakages(old, new):
    """The subjects and words of the old lines that the new lines lack."""
    now = dict(line.split(": ", 1) for line in new)
    found = set()
    for subject, words in (line.split(": ", 1) for line in old):
        if subject not in now:
            found.add(f"{subject}: removed")
            continue
        for word in words.split():
            if not any(_covers(offered, word) for offered in now[subject].split()):
                found.add(f"{subject}: lacks {word}")
    return found


def _covers(new, old):
    now, was = _RANGE.fullmatch(new), _RANGE.fullmatch(old)
    if not (now and was):
        return new == old
    return (
        now[1] == was[1]
        and float(now[2] or "-inf") <= float(was[2] or "-inf")
        and float(now[3] or "inf") >= float(was[3] or "inf")
    )


def create_table(server, table):
    """The table that :func:`printed` needs."""
    server.sql(f"CREATE TABLE {table} (n LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        lines = [*declared(Path(sys.argv[1])), *printed(*sys.argv[2:], Path(scratch))]
    print(*lines, sep="\n")
