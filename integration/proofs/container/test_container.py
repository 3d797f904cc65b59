"""Disrupts a QuestDB container while two queries write the same rows to tables with and without dedup keys.

The table with keys must end up with every row exactly once and unchanged. The other table must have every row at least
once. Replayed frames must account for its duplicates, and no row acknowledged before the fault may be duplicated.

With ``ack``, a micro-batch that would start during an outage waits on the driver and sends nothing. So a scenario holds
a micro-batch open, and lets its rows pass when the fault needs them.
"""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from integration.proofs.container.container import ROOT, Container
from integration.proofs.container.streams import (
    ALL_ROWS,
    FRAME_ROWS,
    KEYED,
    PLAIN,
    Streams,
    sink_options,
    unacked_frames,
)
from integration.proofs.workload import (
    Comparison,
    add_files,
    await_rows,
    designated,
    distinct,
    make_feed,
    unacked_ids,
)
from tests.harness.driver import Driver
from tests.harness.ports import free_port
from tests.harness.relay import Relay
from tests.harness.spark import Feed, files_logged, metric
from tests.harness.waiting import eventually

SIZE = 100
FIRST, FILES = (1, 3) if os.environ.get("QUESTDB_SF_SHORT") else (5, 20)
"""Files delivered before the fault, and in all."""
TOTAL = FILES * SIZE
OPENING_FRAMES = 2
"""Frames that each query may fill in the micro-batch that meets the fault, before it is held."""
HELD_AT = FIRST * SIZE + OPENING_FRAMES * FRAME_ROWS + 1
LAST_ROW = (FIRST + 1) * SIZE - 1
"""The last row of that micro-batch."""
LAST_REPLIES_SECONDS = 0.5
"""Time for the sink to read what the server sent before it froze, so that those frames do not count as in flight."""
PAUSE_SECONDS = 30
CUT_SECONDS = 8
"""Longer than the sink's ``ack_timeout_millis``. Connections survive a shorter cut, and nothing is replayed."""
SMALL_FILES = {
    # Files are preallocated, so a full disk only shows when the next file is needed. Make that happen early.
    "QDB_CAIRO_WAL_SEGMENT_ROLLOVER_ROW_COUNT": "100",
    "QDB_CAIRO_WRITER_DATA_APPEND_PAGE_SIZE": "1m",
    "QDB_CAIRO_WAL_WRITER_DATA_APPEND_PAGE_SIZE": "256k",
}
BOTH_MODES = pytest.mark.parametrize("commit_on", ["store", "ack"])

Line = dict[str, Any]


# Each fault returns the container that is running afterwards.

Fault = Callable[[Container, Streams, Line], Container]


def freeze_in_flow(questdb: Container, streams: Streams, line: Line, hold: bool = False) -> None:
    """Freezes the server just before a frame reaches it, so that this frame stays in flight.

    At any other moment a lane might be looking its table up, and would then send nothing.

    :param hold: keep holding the last rows of the micro-batch
    """
    first, frozen = threading.Lock(), threading.Event()

    def freeze_at_a_frame(data: bytes) -> bytes:
        # A frame is a binary WebSocket message, and only a client masks those.
        if data[:1] == b"\x82" and data[1:2] >= b"\x80" and first.acquire(blocking=False):
            questdb.pause()
            frozen.set()
        return data

    streams.relay.before = freeze_at_a_frame
    streams.admit(LAST_ROW - 2 * FRAME_ROWS)
    eventually("a frame", lambda: streams.alive() and frozen.is_set())
    streams.admit(LAST_ROW if hold else ALL_ROWS)
    time.sleep(LAST_REPLIES_SECONDS)
    line["on_their_way"] = eventually(
        "frames are on their way", lambda: streams.alive() and streams.on_their_way()
    )


def stop_and_start(questdb: Container, streams: Streams, line: Line) -> Container:
    """Stops the server cleanly with frames in flight, and restarts it once frames are waiting.

    The server may acknowledge all that it has before it ends, so a part of the micro-batch is held until then.
    """
    freeze_in_flow(questdb, streams, line, hold=True)
    questdb.stop()
    streams.admit(ALL_ROWS)
    line["unacked_frames"] = streams.await_unacked()
    return questdb.start()


def sigkill(questdb: Container, streams: Streams, line: Line) -> Container:
    """Freezes the server with frames in flight, then kills and restarts it."""
    freeze_in_flow(questdb, streams, line)
    line["unacked_frames"] = streams.await_unacked()
    questdb.kill()
    return questdb.start()


def pause(questdb: Container, streams: Streams, line: Line) -> Container:
    """Freezes the server for 30 seconds. Connections stay open but get no replies."""
    freeze_in_flow(questdb, streams, line)
    time.sleep(PAUSE_SECONDS)  # a fixed duration is part of the scenario
    line["unacked_frames"] = streams.await_unacked()
    questdb.unpause()
    return questdb


def restart(questdb: Container, streams: Streams, line: Line) -> Container:
    """Stops the server cleanly with frames in flight, and restarts it at once while rows keep coming."""
    freeze_in_flow(questdb, streams, line)
    questdb.stop()
    return questdb.start()


def new_container(questdb: Container, streams: Streams, line: Line) -> Container:
    """Kills and removes the container with frames in flight. Starts a new one on its volume."""
    freeze_in_flow(questdb, streams, line)
    questdb.kill()
    questdb.remove()
    line["unacked_frames"] = streams.await_unacked()
    return questdb.successor().start()


def network(questdb: Container, streams: Streams, line: Line) -> Container:
    """Disconnects and reconnects the network. The server commits the frames it has but cannot acknowledge them."""
    freeze_in_flow(questdb, streams, line)
    questdb.disconnect()
    questdb.unpause()
    time.sleep(CUT_SECONDS)  # a fixed duration is part of the scenario
    line["unacked_frames"] = streams.await_unacked()
    questdb.connect()
    return questdb


FAULTS: list[Fault] = [stop_and_start, sigkill, pause, restart, new_container, network]
CLEAN = (stop_and_start, restart)
"""A server that gets SIGTERM may still acknowledge the frames in flight. After any other fault they are sent again."""


@BOTH_MODES
@pytest.mark.parametrize("fault", FAULTS, ids=lambda f: f.__name__)
def test_fault(spark: Any, tmp_path: Path, line: Line, fault: Fault, commit_on: str) -> None:
    """Injects the fault after a quarter of the rows has arrived, as the rest starts to flow."""
    source = make_feed(tmp_path / "source", FIRST, SIZE)
    with Container() as questdb, Relay(questdb) as relay:
        streams = Streams(spark, source, tmp_path, relay, commit_on)
        arrived(questdb, streams, FIRST * SIZE)
        open_micro_batch(source, streams)
        after = fault(questdb, streams, line)
        try:
            judge(after, streams, line, range(TOTAL))
            # Counters arrive with the progress report, shortly after the rows.
            eventually("a reconnect", lambda: streams.metric("reconnects_succeeded") >= 1)
            line["reconnects"] = streams.metric("reconnects_succeeded")
            if fault not in CLEAN:
                eventually("frames sent again", lambda: streams.metric("frames_replayed") >= 1)
            line["frames_replayed"] = streams.metric("frames_replayed")
            streams.stop()
        finally:
            if after is not questdb:
                after.remove()


@BOTH_MODES
def test_table_dropped(spark: Any, tmp_path: Path, line: Line, commit_on: str) -> None:
    """A table dropped mid-stream is recreated with its keys and receives all later rows.

    Its timestamp's name depends on whether the sink recreates it, or the server does for in-flight rows.
    """
    source = make_feed(tmp_path / "source", FIRST, SIZE)
    with Container() as questdb, Relay(questdb) as relay:
        streams = Streams(spark, source, tmp_path, relay, commit_on)
        arrived(questdb, streams, FIRST * SIZE)
        for table in (KEYED, PLAIN):
            questdb.sql(f"DROP TABLE {table}")
        add_files(source, FIRST, FILES, SIZE)
        judge(questdb, streams, line, range(FIRST * SIZE, TOTAL))
        keys = questdb.sql(f"SELECT \"column\" FROM table_columns('{KEYED}') WHERE upsertKey")
        assert {name for (name,) in keys} == {"id", designated(questdb, KEYED)}
        streams.stop()


@BOTH_MODES
def test_disk_full(spark: Any, tmp_path: Path, line: Line, commit_on: str) -> None:
    """The server's disk fills up and is freed again; a suspended table is resumed as an operator would."""
    source = make_feed(tmp_path / "source", FIRST, SIZE)
    with (
        Container(tmpfs_megabytes=1024, environment=SMALL_FILES) as questdb,
        Relay(questdb) as relay,
    ):
        streams = Streams(spark, source, tmp_path, relay, commit_on)
        arrived(questdb, streams, FIRST * SIZE)
        fill_disk(questdb)
        add_files(source, FIRST, FILES, SIZE)
        line["refused_by"] = eventually(
            "the server says that its disk is full",
            lambda: streams.alive() and disk_is_full(questdb, streams),
            pause=0.5,
        )
        questdb.shell(f"rm {ROOT}/ballast")
        judge(questdb, streams, line, range(TOTAL), meanwhile=partial(resume, questdb))
        streams.stop()


def resume(questdb: Container) -> None:
    """Resumes the tables that the full disk suspended, as an operator would."""
    for (table,) in questdb.sql("SELECT name FROM wal_tables() WHERE suspended"):
        questdb.sql(f"ALTER TABLE '{table}' RESUME WAL")


def fill_disk(questdb: Container) -> None:
    """Fills the disk completely."""
    questdb.shell(f"cat /dev/zero >>{ROOT}/ballast 2>/dev/null || true")


def disk_is_full(questdb: Container, streams: Streams) -> str:
    """Returns the symptom of the full disk (a suspended table or refused frames), or "" if there is none yet.

    Refills any space that the server has freed by deleting applied segments.
    """
    if questdb.sql("SELECT count() FROM wal_tables() WHERE suspended")[0][0]:
        return "suspended table"
    if streams.metric("server_errors") + streams.metric("error_notifications_delivered") > 0:
        return "refused frames"
    fill_disk(questdb)
    return ""


@BOTH_MODES
def test_spark_killed_in_outage(tmp_path: Path, line: Line, commit_on: str) -> None:
    """Stops the server, then kills Spark with undelivered rows. Both restart, Spark from its checkpoints."""
    source = make_feed(tmp_path / "source", FIRST, SIZE)
    ui_port = free_port()
    with_ui = {"spark.ui.enabled": "true", "spark.ui.port": str(ui_port)}
    with Container() as questdb, Driver(tmp_path / "spark", source, with_ui) as driver:
        options = sink_options(questdb.addr, tmp_path, commit_on)
        checkpoints = [driver.checkpoint(table) for table in options]
        driver.start(options, hold_at=FIRST * SIZE)

        def logged(log: str, files: int) -> bool:
            driver.check()
            return all(files_logged(path, log) >= files for path in checkpoints)

        eventually("the first files are committed", partial(logged, "commits", FIRST))
        await_rows(questdb, options, FIRST * SIZE, lambda: True)
        slots = tmp_path / "slots"
        eventually("nothing waits in a slot", lambda: not any(unacked_ids(slots).values()))
        add_files(source, FIRST, FILES, SIZE)
        eventually(
            "a task of each query waits before its first row",
            lambda: driver.holds() and len(list(driver.work.glob("reached-*"))) == len(options),
        )
        questdb.stop()
        (driver.work / "go").touch()
        # With `store`, commits continue. With `ack`, the open micro-batch waits for its acknowledgements.
        if commit_on == "store":
            eventually("more is committed", partial(logged, "commits", min(FIRST + 5, FILES)))
        line["unacked_frames"] = eventually(
            "frames wait", lambda: driver.holds() and unacked_frames(ui_port), pause=0.1
        )
        driver.kill()
        committed, begun = (
            files_logged(driver.checkpoint(PLAIN), log) for log in ("commits", "offsets")
        )
        questdb.start()
        driver.start(options)
        await_rows(
            questdb,
            options,
            TOTAL,
            lambda: not logged("commits", FILES) or any(unacked_ids(slots).values()),
        )
        # The server received nothing during the outage. Only an uncommitted micro-batch can arrive twice: once from the
        # slot and once from Spark's retry.
        settle(questdb, line, range(TOTAL), committed * SIZE, (begun - committed) * SIZE)
        driver.stop(60)


def arrived(questdb: Container, streams: Streams, rows: int) -> None:
    """Waits until both tables have ``rows`` rows and all are acknowledged, so that none can be replayed."""

    def look(table: str) -> bool:
        return streams.alive() and distinct(questdb, table) >= rows

    for table in streams.queries:
        eventually(f"{rows} rows in {table}", partial(look, table), pause=0.2)
    eventually("their acknowledgements", streams.quiet, pause=0.2)


def open_micro_batch(source: Feed, streams: Streams) -> None:
    """Adds the remaining files. Waits until both queries have sent frames of a micro-batch that cannot end yet."""
    before = streams.sent()
    streams.admit(HELD_AT)
    add_files(source, FIRST, FILES, SIZE)
    eventually("both queries send", lambda: streams.sent() - before > OPENING_FRAMES)


def judge(
    questdb: Container,
    streams: Streams,
    line: Line,
    fed: Iterable[int],
    meanwhile: Callable[[], None] = lambda: None,
) -> None:
    """Waits for all rows, then checks that they are intact and that replays account for all duplicates."""
    numbers = list(fed)

    def moving() -> bool:
        meanwhile()
        return streams.moving(FILES)

    await_rows(questdb, streams.queries, len(numbers), moving)
    surplus = Comparison.of(questdb, PLAIN, numbers).surplus
    plain = streams.queries[PLAIN]
    try:
        eventually(
            "frames sent again account for the copies",
            lambda: surplus <= FRAME_ROWS * metric(plain, "frames_replayed"),
            seconds=15,
        )
    finally:
        line["frames_replayed"] = metric(plain, "frames_replayed")
        line["reconnects"] = streams.metric("reconnects_succeeded")
        settle(questdb, line, numbers, FIRST * SIZE, FRAME_ROWS * line["frames_replayed"])


def settle(questdb: Container, line: Line, fed: Iterable[int], once: int, may_repeat: int) -> None:
    """Verifies both tables and records the counts in the report entry.

    :param once: rows with a lower id were acknowledged before the fault and must not be duplicated
    :param may_repeat: the maximum number of other duplicates in the table without keys
    """
    numbers = list(fed)
    keyed, plain = (Comparison.of(questdb, table, numbers) for table in (KEYED, PLAIN))
    early = [number for number in plain.repeated if number < once]
    line |= {
        "fed": len(numbers),
        "with_keys": keyed.there,
        "differing": len(keyed.lost) + len(keyed.altered) + keyed.surplus,
        "without_keys": plain.there,
        "lost": len(keyed.lost) + len(plain.lost),
        "altered": len(keyed.altered) + len(plain.altered),
        "duplicates": plain.surplus,
        "duplicates_expected_up_to": may_repeat,
        "unexpected_duplicates": keyed.surplus + max(len(early), plain.surplus - may_repeat),
    }
    problems = keyed.examples() + [text for text in plain.examples() if "twice" not in text]
    assert problems == []
    assert early == []
    assert plain.surplus <= may_repeat
