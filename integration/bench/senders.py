"""Without Spark: ``Sender`` against the released client, both in this process."""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Collection
from functools import partial
from typing import Any

import jpype
import questdb

from integration.bench import jfr, source
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave, timed
from questdb_sf import Sender

_WARMING_TABLES = 10
"""Java compiles a method after some hundred calls, and only a young table needs a lookup after each flush."""
_FLUSH_ROWS = 50
_PAUSE_SECONDS = (0.05, 0.25)
"""The clients take turns, so each flushes after two such pauses."""
_TIMEOUT_SECONDS = 120


class _Jvm:
    """The packages of this process's JVM, as Py4J offers Spark's."""

    def __getattr__(self, name: str) -> Any:
        return jpype.JPackage(name)


def _drain(sender: Sender) -> None:
    if not sender.drain(_TIMEOUT_SECONDS):
        raise TimeoutError("Sender's rows were not acknowledged")


def _drain_released(sender: Any) -> None:
    if not sender.await_acked_fsn(sender.flush_and_get_fsn(), 1000 * _TIMEOUT_SECONDS):
        raise TimeoutError("the released client's rows were not acknowledged")


def arrow(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """An Arrow table, to the server that only acknowledges. Only ours goes through a log: ``dataframe()`` has none."""
    data, server = source.trades(rig.effort.rows), rig.ack_server
    conf = f"ws::addr={server.addr};"

    def turn(name: str, write: Callable[[str], object]) -> Sample:
        table = rig.unique(name)
        sample = timed(data.num_rows, partial(write, table), time.process_time)
        check_rows(name, server.received(table).rows, data.num_rows)
        return sample

    with (
        Sender(f"{conf}sf_dir={rig.work / 'sender'};") as sender,
        questdb.QuestDB.from_conf(f"{conf}query_pool_min=0;") as client,
    ):

        def ours(table: str) -> None:
            sender.write(data, table=table, timestamp="ts", symbols=source.SYMBOLS)
            _drain(sender)

        def theirs(table: str) -> None:
            client.dataframe(data, table_name=table, at="ts", symbols=source.SYMBOLS)

        contenders = {
            "sender": partial(turn, "sender", ours),
            "released": partial(turn, "released", theirs),
        }
        # This JVM is new, and its turns are short.
        samples = interleave(contenders, 3 * rig.effort.warm_up, 2 * rig.effort.rounds)
        if rig.profile:
            jfr.profile(_Jvm(), "arrow_vs_released", contenders["sender"])
    return {"arrow_vs_released": Comparison.of_rates(samples["sender"], samples["released"])}


class _Flusher:
    """Buffers a few rows for a new table, and times their flush until it is acknowledged."""

    def __init__(self, rig: Rig, sender: Any, drain: Callable[[Any], None]) -> None:
        self._database = rig.database
        self._table = rig.new_table("flushed")
        self._sender = sender
        self._drain = drain
        self._rows = 0

    def turn(self, chance: random.Random | None = None) -> Sample:
        """Flushes at once, or after a pause that ``chance`` draws."""
        for row in source.trades(_FLUSH_ROWS, first=self._rows).to_pylist():
            at, symbols = row.pop("ts"), {name: row.pop(name) for name in source.SYMBOLS}
            self._sender.row(self._table, symbols=symbols, columns=row, at=at)
        self._rows += _FLUSH_ROWS
        if chance:
            time.sleep(chance.uniform(*_PAUSE_SECONDS))
        return timed(_FLUSH_ROWS, partial(self._drain, self._sender), lambda: 0)

    def check(self, who: str) -> None:
        """Counts the table's rows."""
        check_rows(who, self._database.settled_count(self._table), self._rows)


def acknowledgement(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The clients flush in turn, at random intervals."""
    conf = f"ws::addr={rig.database.addr};auto_flush=off;"
    with Sender(conf) as sender, questdb.Sender.from_conf(conf) as released:
        clients = ((sender, _drain), (released, _drain_released))
        # Warm the clients and the server on other tables: the measured ones must be new.
        for client in clients * _WARMING_TABLES:
            warming = _Flusher(rig, *client)
            for _ in range(rig.effort.samples):
                warming.turn()
            warming.check("the warm-up")
        ours, theirs = (_Flusher(rig, *client) for client in clients)
        chance = random.Random(0)
        contenders = {
            "sender": partial(ours.turn, chance),
            "released": partial(theirs.turn, chance),
        }
        samples = interleave(contenders, rig.effort.warm_up, rig.effort.samples, alternate=False)
        if rig.profile:
            jfr.profile(_Jvm(), "ack_vs_released", contenders["sender"])
    ours.check("Sender")
    theirs.check("the released client")
    return {"ack_vs_released": Comparison.of_times(samples["sender"], samples["released"])}
