"""Common user mistakes and the errors that Python shows for them. Run by ``make mistakes`` and by a test.

All mistakes share one Spark session and the test server. Each is measured by the exception's line count, its error code
and the time to fail. Every mistake must quickly raise the expected error, and nearly all errors must fit on one line.

The proof then follows :mod:`.cures` in each context, :mod:`.stories` and :mod:`.streams`, on the server that
``SERVER`` selects. :mod:`.advice` lists the messages that need such a trial.
"""

from __future__ import annotations

import argparse
import re
import time
import traceback
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass
from functools import partial
from typing import Any

from integration.proofs.mistakes import (
    advice,
    declarations,
    decoders,
    first_writes,
    kafka_tables,
    keys,
    missing_values,
    plain_sender,
    stories,
    streams,
    times,
    values,
)
from integration.proofs.mistakes.bench import Bench, bench
from integration.proofs.mistakes.cures import ALL, CURES
from integration.proofs.mistakes.follow import follow
from integration.proofs.mistakes.job import ZONE
from integration.proofs.mistakes.names_and_risks import ALONE, RISKS
from integration.proofs.runner import Run
from tests.harness.reports import say
from tests.harness.spark import end_writes, fast_settings, feed
from tests.harness.testserver import TestServer

ONE_LINERS = 49
SLOWEST_SECONDS = 10.0
MIN_CURES = 40


def misspelt_field() -> None:
    """Python raises this error, not the sink."""
    from questdb_sf.spark import SinkOptions

    SinkOptions(tabel="t")  # type: ignore[call-arg]


def counters_of_another_sink(b: Bench) -> None:
    """Requests the counters of a query that uses another sink."""
    from questdb_sf.spark import counters

    rows = feed(b.work / "elsewhere", 1).stream(b.spark).writeStream.format("noop")
    query = rows.trigger(availableNow=True).start()
    query.awaitTermination()
    counters(query)


def without_checkpoint(b: Bench) -> None:
    """Spark raises this error, not the sink."""
    frame = b.spark.readStream.format("rate").load()
    frame.writeStream.format("questdb-sf").options(**b.options({"timestamp": "timestamp"})).start()


def below_a_file(b: Bench) -> str:
    """Returns a path whose parent is a regular file."""
    path = b.work / "file"
    path.touch()
    return str(path / "slots")


Mistake = tuple[str, str, Callable[[Bench], None]]
MISTAKES: tuple[Mistake, ...] = (
    # Options
    ("a misspelt option", "CONFIG_UNKNOWN_KEY", lambda b: b.save(tabel="t")),
    ("a misspelt field of SinkOptions", "tabel", lambda b: misspelt_field()),
    ("an option of another sink", "CONFIG_UNKNOWN_KEY", lambda b: b.save(batchsize=1000)),
    ("a word that is not known", "CONFIG_INVALID_VALUE", lambda b: b.save(commit_on="acked")),
    ("another such word", "CONFIG_INVALID_VALUE", lambda b: b.save(on_missing_table="ignore")),
    ("yes for a switch", "CONFIG_INVALID_VALUE", lambda b: b.save(create_table="yes")),
    ("column_types unreadable", "CONFIG_INVALID_VALUE", lambda b: b.save(column_types="city:UUID")),
    (
        "partition_by=NONE",
        "CONFIG_INVALID_VALUE",
        lambda b: b.save(create_table="on", partition_by="NONE"),
    ),
    (
        "ttl unreadable",
        "CONFIG_INVALID_VALUE",
        lambda b: b.save(table="new", create_table="on", ttl="3 fortnights"),
    ),
    ("a URL without a port", "CONFIG_INVALID_VALUE", lambda b: b.save(addr="http://localhost")),
    ("a port out of range", "CONFIG_INVALID_VALUE", lambda b: b.save(addr="localhost:90000")),
    (
        "a connect string of ILP",
        "CONFIG_INVALID_VALUE",
        lambda b: b.save(addr=None, connect_string="http::addr=localhost:9000;"),
    ),
    ("a user without password", "CONFIG_MISSING", lambda b: b.save(username="ann")),
    ("store without sf_dir", "CONFIG_MISSING", lambda b: b.save(commit_on="store")),
    ("sf_dir without commit_on", "CONFIG_MISSING", lambda b: b.save(sf_dir="/tmp/slots")),
    ("sf_dir that is relative", "CONFIG_INVALID_VALUE", lambda b: b.save(**b.store(sf_dir="sf"))),
    ("a batch without sender_id", "CONFIG_MISSING", lambda b: b.save(**b.store(sender_id=None))),
    ("sf_dir below a file", "DISK_FAILED", lambda b: b.save(**b.store(sf_dir=below_a_file(b)))),
    ("sf_dir on /proc", "DISK_FAILED", lambda b: b.save(**b.store(sf_dir="/proc/sf"))),
    ("no checkpoint", "checkpointLocation", without_checkpoint),
    ("update mode without keys", "CONFIG_MISSING", lambda b: b.stream(mode="update")),
    ("counters of another sink", "SPARK_UNSUPPORTED", counters_of_another_sink),
    # Reading
    ("a misspelt option of a read", "pushdown", lambda b: b.read(push_down="off")),
    ("a table to read that is missing", "TABLE_MISSING", lambda b: b.read(table="nope")),
    ("a query that writes", "not a query", lambda b: b.read(table=None, query="DROP TABLE t")),
    ("a query with a typo", "SERVER_REJECTED", lambda b: b.read(table=None, query="SELECT nope")),
    # Columns, tables and values
    ("a misspelt timestamp", "CONFIG_INVALID_VALUE", lambda b: b.save(timestamp="tss")),
    ("a misspelt symbol", "CONFIG_INVALID_VALUE", lambda b: b.save(symbols="ciity")),
    (
        "a misspelt key",
        "CONFIG_INVALID_VALUE",
        lambda b: b.save(table="new", create_table="on", dedup_keys="ciity"),
    ),
    ("keys that the table lacks", "TABLE_MISMATCH", lambda b: b.save(dedup_keys="ts,city")),
    ("a number as symbol", "TYPE_UNSUPPORTED", lambda b: b.save(symbols="fare")),
    (
        "bytes for a DOUBLE column",
        "TABLE_MISMATCH",
        lambda b: b.save(b.rows("binary(string(id)) AS fare")),
    ),
    ("a map", "TYPE_UNSUPPORTED", lambda b: b.save(b.rows("map('a', 1) AS m"))),
    (
        "a timestamp without an offset",
        "VALUE_INVALID",
        lambda b: b.save(b.rows("'2024-01-01' AS ts")),
    ),
    (
        "a null timestamp",
        "VALUE_INVALID",
        lambda b: b.save(b.rows("timestamp_micros(nullif(id, 1)) AS ts")),
    ),
    (
        "the year 0202",
        "VALUE_INVALID",
        lambda b: b.save(b.rows("timestamp'0202-01-01 00:00:00' AS ts")),
    ),
    (
        "a stream without timestamp",
        "CONFIG_MISSING",
        lambda b: b.stream(timestamp=None, exactly_once="on"),
    ),
    (
        "a batch without timestamp",
        "TABLE_MISMATCH",
        lambda b: b.save(timestamp=None, server_timestamp="on"),
    ),
    ("a dot in a column", "NAME_INVALID", lambda b: b.save(b.rows("id AS `fa.re`"))),
    ("a slash in a table", "NAME_INVALID", lambda b: b.save(table="a/b")),
    ("columns city and City", "NAME_INVALID", lambda b: b.save(b.rows("'x' AS City"))),
    (
        "a table that is not there",
        "TABLE_MISSING",
        lambda b: b.save(table="nosuch", create_table="off"),
    ),
    (
        "the same on a stream",
        "TABLE_MISSING",
        lambda b: b.stream(table="nosuch", create_table="off"),
    ),
    # Servers
    ("a misspelt host", "CONNECT_FAILED", lambda b: b.save(addr="no-such-host.invalid:9000")),
    ("a web server", "CONNECT_FAILED", lambda b: b.save(addr=b.page)),
    ("a QuestDB without QWP", "CONNECT_FAILED", lambda b: b.stream(addr=b.old)),
    (
        "a server that is down",
        "OUTAGE_BUDGET_EXHAUSTED",
        lambda b: b.save(addr=b.dead, reconnect_max_duration_millis=2000),
    ),
    ("TLS to a plain port", "CONNECT_FAILED", lambda b: b.save(tls="on")),
    (
        "plain to a TLS port",
        "CONNECT_FAILED",
        lambda b: b.save(**b.login(tls=None, tls_roots=None)),
    ),
    (
        "a self-signed certificate",
        "tls_roots",
        lambda b: b.save(**b.login(tls_roots=None)),
    ),
    (
        "roots that are not there",
        "CONNECT_FAILED",
        lambda b: b.save(**b.login(tls_roots="/nope.pem")),
    ),
    (
        "a variable that is not set",
        "SECRET_UNRESOLVED",
        lambda b: b.stream(token="${env:NO_SUCH_VARIABLE}"),
    ),
    ("a wrong password", "AUTH_FAILED", lambda b: b.save(**b.login(password="wrong"))),
    (
        "no credentials",
        "AUTH_FAILED",
        lambda b: b.save(**b.login(username=None, password=None)),
    ),
    (
        "a wrong password on a stream",
        "AUTH_FAILED",
        lambda b: b.stream(**b.login(password="wrong")),
    ),
)


@dataclass(frozen=True)
class Shown:
    """The error that Python printed for one mistake, without the traceback."""

    name: str
    text: str
    seconds: float
    expected: str

    @property
    def lines(self) -> int:
        """The error's line count."""
        return len(self.text.splitlines())

    @property
    def wrong(self) -> str | None:
        """Describes the problem if the expected error is missing. Ignores the line count."""
        if not self.text:
            return f"{self.name}: no error in {self.seconds:.0f} s"
        if self.expected not in self.text:
            return f"{self.name}: no {self.expected} in: {self.text}"
        return None


def make(bench: Bench, mistakes: Iterable[Mistake] = MISTAKES) -> list[Shown]:
    """Runs the mistakes in order."""
    return [_make(bench, *mistake) for mistake in mistakes]


def _make(bench: Bench, name: str, expected: str, mistake: Callable[[Bench], None]) -> Shown:
    began = time.monotonic()
    text = ""
    try:
        mistake(bench)
    except Exception as error:  # any exception is a result
        text = "".join(traceback.format_exception_only(error)).strip()
    return Shown(name, text, time.monotonic() - began, expected)


def summary(shown: list[Shown]) -> dict[str, Any]:
    """Returns the fields of the JSON summary."""
    return {
        "mistakes": len(shown),
        "one_liners": sum(one.lines == 1 for one in shown),
        "over_5_lines": sum(one.lines > 5 for one in shown),
        "slowest_seconds": round(max(one.seconds for one in shown), 1),
    }


def table(shown: list[Shown]) -> Iterator[str]:
    """Yields one line per mistake."""
    yield f"{'mistake':32} {'s':>5} {'lines':>5}  first line"
    for one in shown:
        first = one.text.splitlines()[0] if one.text else "no error"
        yield f"{one.name:32} {one.seconds:>5.1f} {one.lines:>5}  {first}"


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--only", default="", help="follow only the cures whose name and context match this pattern"
    )


def prove(run: Run) -> None:
    settings = {
        "spark.jars.packages": decoders.packages(),
        "spark.sql.artifact.isolation.enabled": "false",  # or each stream compiles its code anew
    }
    spark = run.spark(fast_settings() | settings)
    run.verdict.at_least({"cures_followed": 1 if run.options.only else MIN_CURES})
    run.verdict.none_of("cures_failed")
    if not run.options.only:
        _measure_errors(run, spark)
    _follow_cures(run, spark)


def _follow_cures(run: Run, spark: Any) -> None:
    """A cure counts once, and fails if it fails in any context."""
    place = (spark, run.server(), run.work)
    run.callback(end_writes, spark)
    spark.conf.set("spark.sql.session.timeZone", ZONE)
    log = partial((run.work / "spark.log").read_text, encoding="utf-8", errors="replace")
    trials = {
        (cure.name, context): partial(follow, cure, context, *place, log)
        for cure in (
            *CURES,
            *values.CURES,
            *missing_values.CURES,
            decoders.protobuf_zeros(run.work),
        )
        for context in cure.contexts.split()
    } | {
        (f"the recipe for {name}", context): partial(decoders.follow_recipe, name, context, *place)
        for name in decoders.FORMATS
        for context in ALL.split()
    }
    trials |= {
        (name, "batch"): partial(stories.tell, story, *place, log)
        for name, story in (stories.ALL | kafka_tables.ALL | keys.ALL).items()
    }
    trials |= {
        (name, "batch"): partial(stories.tell, story, *place, log)
        for name, story in times.ALL.items()
    }
    trials |= {
        (name, "streams"): partial(stories.tell, story, *place, log)
        for name, story in (streams.ALL | declarations.ALL | first_writes.ALL).items()
    }
    for context, group in (("batch", RISKS), ("alone", ALONE | plain_sender.ALONE)):
        trials |= {
            (name, context): partial(stories.tell, story, *place, log)
            for name, story in group.items()
        }
    chosen = [key for key in trials if re.search(run.options.only, ", ".join(key))]
    failed = set()
    # A job waits for much of its time. Without an active session, toTable does not find its catalog.
    activate = partial(spark._jvm.SparkSession.setActiveSession, spark._jsparkSession)
    pool = ThreadPoolExecutor(3, initializer=activate)
    run.callback(pool.shutdown, cancel_futures=True)
    started = {}
    for key in sorted(chosen, key=lambda key: key[1] != "alone"):
        started[key] = pool.submit(trials[key])
        if key[1] == "alone":
            wait([started[key]])
    for (name, context), trial in started.items():
        error = trial.exception() or advice.unseen(name, trial.result())
        say(f"{name}, {context}: {'ok' if error is None else f'FAILED: {error}'}")
        if error is not None:
            failed.add(name)
    followed = {name for name, _ in chosen}
    run.verdict.add(
        {"cures_followed": len(followed), "cures_failed": len(failed), "cure_runs": len(chosen)}
    )


def _measure_errors(run: Run, spark: Any) -> None:
    run.verdict.at_least({"one_liners": ONE_LINERS})
    run.verdict.at_most({"slowest_seconds": SLOWEST_SECONDS})
    with TestServer(run.work / "root") as server, bench(spark, server, run.work) as made:
        shown = make(made)
        end_writes(spark)
    for line in table(shown):
        say(line)
    run.verdict.figures |= summary(shown)
    for wrong in filter(None, (one.wrong for one in shown)):
        run.verdict.fail(wrong)
