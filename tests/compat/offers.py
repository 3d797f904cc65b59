"""What the manual documents: options, metrics, error codes, kinds of events and commands.

Each line is ``subject: word word ...``. A later release keeps a line if it has every word, or a wider range.
``python -m tests.compat.offers CHECKOUT`` prints the lines.
"""

import argparse
import json
import re
import sys
import typing
from pathlib import Path

from questdb_sf import cli, errors
from questdb_sf.spark import SinkEvent

_RANGE = re.compile(r"(.*?)(-?\d*)\.\.(-?\d*)")
_UNBOUNDED = (-(2**63), 2**63 - 1)


def declared(checkout):
    """The lines of a checkout whose package is installed."""
    page = (checkout / "docs/options.md").read_text("utf-8")
    tables = json.loads((checkout / "python/src/questdb_sf/spark/_tables.json").read_text("utf-8"))
    return [
        *(line for option in tables["options"] for line in _sink_option(option)),
        *_listed("read", page, "Reads"),
        *_listed("sender", page, "Keys of the plain"),
        *(
            f"metric {m['key']}: {m['kind']} {m['unit'].replace(' ', '-')}"
            for m in tables["metrics"]
        ),
        *(f"code {code}: {_classes(errors.error_of(code, ''))}" for code in errors.ErrorCode),
        f"events: {' '.join(typing.get_args(typing.get_type_hints(SinkEvent)['kind']))}",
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


def _listed(way, page, heading):
    """The options in a section. The page is generated from the code, and a Java test fails if the two differ."""
    rows = page.partition(f"\n## {heading}")[2].partition("\n## ")[0]
    for key in re.findall(r"\[`(\w+)`\]\(#\1\)", rows):  # A link stands for the sink's row.
        rows += "\n" + re.search(rf'(?m)^\| `.*<a id="{key}">.*', page)[0]
    for names, value, default in re.findall(r"(?m)^\| (`.*?) \| (.*?) \| (.*?) \|", rows):
        words = [*re.findall(r"^\w+", value), *re.findall(r"`(\w+)`", value)]
        if words[0] in ("number", "milliseconds", "size"):
            span = re.search(r"(?:(\d+) to|at least (\d+)) ?(\d*)", value)
            words.append(f"{span[1] or span[2]}..{span[3]}" if span else "..")
        for name in re.findall(r"`(\w+)`", names):
            yield f"{way} {name}: {' '.join(words)} default={default.strip('`')}"


def _classes(error):
    kind = error if isinstance(error, type) else type(error)
    return " ".join(base.__name__ for base in kind.__mro__[:-3])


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


if __name__ == "__main__":
    print(*declared(Path(sys.argv[1])), sep="\n")
