# PYTHON_ARGCOMPLETE_OK
"""The ``questdb-sf`` command: checks servers, and inspects and repairs slots, frames and dead letters.

It prints tables, or JSON with ``--json`` (on standard output; an error is ``{"error": {"code", "message"}}``). Exit
status: 0 success (clean, torn, live, done); 1 corruption, a rejection by the server, or action needed; 2 the command
could not run.
"""

from __future__ import annotations

import argparse
import difflib
import io
import json
import sys
from collections.abc import Callable, Sequence
from typing import Any, NoReturn

import questdb_sf
from questdb_sf import errors, frames, slot_commands
from questdb_sf._text import shown
from questdb_sf._text.output import say
from questdb_sf.cli import _letters, _manual, _secrets, _server, _slots, _sql, _trial, _verify

_Command = Callable[[argparse.Namespace], int]
_Topics = Any  # argparse names no public type for it
_DOCS = "`questdb-sf manual` lists the pages of the manual; `questdb-sf manual commands` explains these commands."

_SF_DIR = ("sf_dir", "the directory in the option sf_dir, for example /data/sf")
_SLOT = ("slot", "the directory of one slot, for example /data/sf/spark-trips-0")
_DEAD_LETTERS = (
    "directory",
    "a dead_letter_dir such as /data/dlq or s3://bucket/dlq, or an sf_dir that contains .rejected",
)
_SERVER = (
    "server",
    "host:port, a connect string such as 'wss::addr=host:9000;username=u;password=${file:PATH};', or - to read the "
    "connect string from QDB_CLIENT_CONF",
)


def main(arguments: Sequence[str] | None = None) -> int:
    """Runs the command line and returns its exit status."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # the locale may lack a character
    parser = _parser()
    _complete(parser)
    given = sys.argv[1:] if arguments is None else arguments
    try:
        options, unknown = parser.parse_known_args(given)
        if unknown:
            parser.error(f"unrecognized arguments: {_secrets.outline(unknown)}")
        if key := _secrets.misplaced(options):
            parser.error(f"{key} belongs in the server's connect string, or in QDB_CLIENT_CONF")
    except _UsageError as error:
        usage, message = error.args
        message = _secrets.masked(message, given)
        if "--json" in given:
            return _failed(True, "USAGE", message, 2)
        print(usage + shown.message(message), file=sys.stderr)
        return 2
    command: _Command = options.run
    given = [one for one in given if "addr=" not in one]  # the engine hides those secrets itself
    try:
        return command(options)
    except BrokenPipeError:
        return 0
    except slot_commands.NotRepairable as error:
        return _failed(options.json, "SLOT_NOT_REPAIRABLE", str(error), 1)
    except errors.QuestDBSfError as error:
        return _failed(options.json, str(error.code), _secrets.masked(error.message, given), 2)
    except slot_commands.SlotHeld as error:
        return _failed(options.json, "SLOT_LOCKED", str(error), 2)
    except OSError as error:  # SlotUnreadable among them
        return _failed(options.json, "CANNOT_READ", _secrets.masked(str(error), given), 2)
    except frames.MalformedMessage as error:
        return _failed(options.json, "MESSAGE_MALFORMED", f"not a QWP message: {error}", 1)


def _failed(as_json: bool, code: str, message: str, status: int) -> int:
    if as_json:
        print(json.dumps({"error": {"code": code, "message": message}}))
    else:
        say(f"questdb-sf: {message}", file=sys.stderr)
    return status


def _complete(parser: argparse.ArgumentParser) -> None:
    """Provides shell completion if argcomplete is installed."""
    try:
        import argcomplete
    except ImportError:
        return
    argcomplete.autocomplete(parser)


class _Parser(argparse.ArgumentParser):
    """Says which command was probably meant."""

    def _check_value(self, action: argparse.Action, value: Any) -> None:
        if action.choices is not None and value not in action.choices:
            near = difflib.get_close_matches(str(value), list(action.choices), 1)
            hint = (
                f"did you mean {near[0]}?" if near else f"choose from {', '.join(action.choices)}"
            )
            what = action.option_strings[0] if action.option_strings else "command"
            named = f"{what} {value!r}" if near else what  # any other word may be a secret
            raise argparse.ArgumentError(None, f"unknown {named}; {hint}")

    def error(self, message: str) -> NoReturn:
        raise _UsageError(f"{self.format_usage()}{self.prog}: ", message)


class _UsageError(Exception):
    """Invalid arguments. Holds the usage line and the message."""


def _parser() -> argparse.ArgumentParser:
    parser = _Parser(
        prog="questdb-sf",
        description="Tools for the QuestDB connector for Spark. Run a local development server, test a connection, "
        "diagnose problems, replay a dead-letter queue, or manage store-and-forward slots.",
        epilog=_DOCS,
    )
    parser.add_argument(
        "--version", action="version", version=f"questdb-sf {questdb_sf.__version__}"
    )
    topics = parser.add_subparsers(
        required=True,
        metavar="demo|server|manual|check|verify|sql|doctor|slots|dlq|frame",
        parser_class=_Parser,
    )
    _add_first_steps(topics)
    check = _command(
        topics,
        "check",
        _server.check,
        "test the connection, the credentials and optionally a table, without writing",
        _SERVER,
        "questdb-sf check localhost:9000 trips --schema schema.json --option timestamp=ts",
    )
    check.add_argument("table", nargs="?", help="the table to check")
    check.add_argument(
        "--schema",
        metavar="FILE",
        help="run a write's startup checks on the output of df.schema.json(), and show each column's QuestDB type",
    )
    check.add_argument(
        "--option",
        metavar="KEY=VALUE",
        action="append",
        default=[],
        help="set a write option for --schema, for example symbols=city; can be repeated",
    )
    verify = _command(
        topics,
        "verify",
        _verify.verify,
        "test each feature against a server, using small temporary tables",
        _SERVER,
        "questdb-sf verify localhost:9000 --json > report.json",
    )
    verify.add_argument(
        "--only",
        metavar="FEATURES",
        action="append",
        default=[],
        help="test only these features and the two basic ones, for example keys,audit",
    )
    sql = _command(
        topics,
        "sql",
        _sql.run,
        "run a statement of QuestDB's SQL, or a file of statements",
        _SERVER,
        "questdb-sf sql localhost:9000 'ALTER TABLE trips RESUME WAL'",
    )
    sql.add_argument(  # with nargs="?", it could not follow --json
        "statement",
        metavar="[statement]",
        help="one statement; by default, the statements on standard input",
    ).required = False
    sql.add_argument(
        "-f", "--file", help="run the statements in this file in order, and stop at the first error"
    )
    doctor = _command(
        topics,
        "doctor",
        _server.diagnose,
        "diagnose problems on this host and suggest fixes",
        None,
        "questdb-sf doctor /data/sf",
    )
    doctor.add_argument(
        _SF_DIR[0],
        nargs="?",
        help=_SF_DIR[1]
        + "; if omitted, doctor lists the senders and queries on this host that are waiting for a server",
    )
    doctor.add_argument(
        "--addr",
        help="also check this server, given as host:port or a connect string; without sf_dir, the default is "
        "QDB_CLIENT_CONF or QUESTDB_ADDR",
    )
    _add_slots(_topic(topics, "slots", "inspect, drain and repair store-and-forward slots"))
    _add_dlq(
        _topic(topics, "dlq", "inspect and replay a dead-letter queue (rejected rows and frames)")
    )
    frame = _topic(
        topics, "frame", "inspect a frame, which is one message of QuestDB's wire protocol (QWP)"
    )
    _command(
        frame,
        "decode",
        _slots.decode,
        "decode a frame and print its rows",
        ("hex", "the frame in hexadecimal, or - to read from standard input"),
        "xxd -p FILE.qwp | questdb-sf frame decode -",
    )
    return parser


def _add_first_steps(topics: _Topics) -> None:
    summary = (
        "stream rows through Spark, kill a local development server midway, and verify every row"
    )
    demo = _command(topics, "demo", _trial.show_demo, summary, None)
    demo.add_argument(
        "--addr",
        metavar="SERVER",
        help=f"write two new tables to this server instead, and kill nothing; accepts {_SERVER[1]}",
    )
    demo.add_argument("--keep", action="store_true", help="keep the demo's tables and files")
    server = _command(topics, "server", _trial.serve, "run a local development server", None)
    server.add_argument(
        "--port",
        type=_trial.port,
        default=_trial.PORT,
        help="the port on 127.0.0.1 for writes, SQL and the web console (default: %(default)s; 0 selects a free port)",
    )
    server.add_argument(
        "--pg-port",
        type=_trial.port,
        metavar="PORT",
        help=f"the PostgreSQL port (default: {_trial.PG_PORT} if --port is {_trial.PORT}, otherwise a free port)",
    )
    server.add_argument(
        "--dir", default="questdb-sf-data", help="the data directory (default: %(default)s)"
    )
    server.add_argument(
        "extra",
        nargs="*",
        metavar="-- OPTION",
        help="additional server options for tests, such as authentication or TLS; see `questdb-sf server -- --help`",
    )
    summary = "list the pages of the manual, or print a page"
    manual = _command(topics, "manual", _manual.manual, summary, None, "questdb-sf manual options")
    manual.add_argument(
        "page", nargs="?", help="the page to print, such as batch-writes or internals/protocol"
    )


def _add_slots(slot: _Topics) -> None:
    read_only = (
        ("list", _slots.list_slots, "list the slots in a directory, with their status", _SF_DIR),
        ("show", _slots.show, "show a slot's status, pending frames and segment files", _SLOT),
        ("verify", _slots.verify, "check every slot in a directory for corruption", _SF_DIR),
    )
    for name, run, summary, argument in read_only:
        _command(slot, name, run, summary, argument)
    dump = _command(slot, "dump", _slots.dump, "list the readable frames of a slot", _SLOT)
    dump.add_argument("--rows", action="store_true", help="also print the rows")
    extract = _command(
        slot,
        "extract",
        _slots.extract,
        "export a slot's readable frames and their rows to a JSON Lines file",
        _SLOT,
        "questdb-sf slots extract /data/sf/spark-trips-0 saved.jsonl",
    )
    extract.add_argument(
        "file", help="the file to create, which only its owner can read, or - for standard output"
    )
    drain = _command(
        slot,
        "drain",
        _slots.drain,
        "send all pending frames of a slot to a server",
        _SLOT,
        "QDB_CLIENT_CONF='ws::addr=host:9000;' questdb-sf slots drain /data/sf/spark-trips-0",
    )
    drain.add_argument(
        "--connect-string",
        metavar="S",
        help="the server's connect string; prefer QDB_CLIENT_CONF, which keeps credentials off the command line",
    )
    drain.add_argument(
        "--any-target",
        action="store_true",
        help="send the frames even if the slot was written for another server",
    )
    drain.add_argument(
        "--dead-letters",
        action="store_true",
        help="move rows that do not match their table's schema to sf_dir/.rejected, and send the remaining rows",
    )
    _add_timestamp_unit(drain)
    summary = "truncate a corrupted slot at the first bad frame; later rows are discarded"
    repair = _command(slot, "repair", _slots.repair, summary, _SLOT)
    repair.add_argument(
        "--yes",
        action="store_true",
        help="apply the repair (default: dry run); first export the rows with `questdb-sf slots extract`",
    )
    _command(
        slot, "quarantine", _slots.quarantine, "rename a slot so that no process drains it", _SLOT
    )
    _command(
        slot,
        "clear-failed",
        _slots.clear_failed,
        "remove a slot's .failed marker to retry delivery",
        _SLOT,
    )


def _add_dlq(dlq: _Topics) -> None:
    _command(
        dlq, "list", _letters.list_letters, "list the files in a dead-letter queue", _DEAD_LETTERS
    )
    _command(
        dlq,
        "show",
        _letters.show_letters,
        "print each dead-letter record and why it was rejected",
        _DEAD_LETTERS,
    )
    replay = _command(
        dlq,
        "replay",
        _letters.replay_letters,
        "replay dead-letter records to a server",
        _DEAD_LETTERS,
        "questdb-sf dlq replay /data/dlq --to localhost:9000",
    )
    replay.add_argument("--to", metavar="SERVER", required=True, help=_SERVER[1])
    replay.add_argument(
        "--table", metavar="NAME", help="the target table for records that do not name one"
    )
    for option in ("timestamp", "table_column"):
        replay.add_argument(
            "--" + option.replace("_", "-"),
            metavar="COLUMN",
            help=f"the original write's {option} option, for records that do not include it",
        )
    _add_timestamp_unit(replay)
    replay.add_argument(
        "--time-precision",
        choices=("exact", "truncate"),
        default="exact",
        help="reject (exact, the default) or truncate timestamps in .jsonl files that are too precise for a column",
    )
    replay.add_argument(
        "--option",
        metavar="KEY=VALUE",
        action="append",
        default=[],
        help="override a write option for the records in .jsonl files, for example json_nulls=n/a; can be repeated",
    )
    replay.add_argument(
        "--replace",
        action="store_true",
        help="let records replace different stored rows with the same deduplication keys, even newer ones",
    )


def _add_timestamp_unit(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--timestamp-unit",
        choices=("s", "ms", "us", "ns"),
        help="the unit of integers that are written to a timestamp column",
    )


def _topic(topics: _Topics, name: str, summary: str) -> _Topics:
    parser = topics.add_parser(name, help=summary, description=summary)
    return parser.add_subparsers(required=True, metavar="COMMAND", parser_class=_Parser)


def _command(
    topic: _Topics,
    name: str,
    run: _Command,
    summary: str,
    argument: tuple[str, str] | None,
    example: str | None = None,
) -> argparse.ArgumentParser:
    parser: argparse.ArgumentParser = topic.add_parser(
        name, help=summary, description=summary, epilog=f"Example: {example}" if example else None
    )
    if argument is not None:
        parser.add_argument(argument[0], help=argument[1])
    parser.add_argument("--json", action="store_true", help="print the output as JSON")
    parser.set_defaults(run=run)
    return parser
