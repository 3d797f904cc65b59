"""Without Spark: ``Sender`` against the released client, both in this process."""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Collection, Mapping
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
_FIELDS_PER_COLUMN = 8
"""With varying fields, each of a trade's five plain values goes to one of so many columns: 32,768 shapes."""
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
    sender.flush_and_get_fsn()  # None if an auto-flush has taken all rows
    if not sender.await_acked_fsn(sender.published_fsn(), 1000 * _TIMEOUT_SECONDS):
        raise TimeoutError("the released client's rows were not acknowledged")


def _turns(
    rig: Rig, key: str, count: int, writers: Mapping[str, Callable[[str], object]]
) -> dict[str, list[Sample]]:
    """``sender`` and its rival each write ``count`` rows to a table of the server that only acknowledges."""

    def turn(name: str) -> Sample:
        table = rig.unique(name)
        sample = timed(count, partial(writers[name], table), time.process_time)
        check_rows(name, rig.ack_server.received(table).rows, count)
        return sample

    contenders = {name: partial(turn, name) for name in writers}
    # This JVM is new, and its turns are short.
    samples = interleave(contenders, 3 * rig.effort.warm_up, 2 * rig.effort.rounds)
    if rig.profile:
        jfr.profile(_Jvm(), key, contenders["sender"])
    return samples


def _race(
    rig: Rig, key: str, count: int, **writers: Callable[[str], object]
) -> dict[str, Comparison]:
    """The rate of ``sender`` against that of ``released``."""
    samples = _turns(rig, key, count, writers)
    return {key: Comparison.of_rates(samples["sender"], samples["released"])}


def _single_rows(count: int, first: int = 0) -> list[tuple[Any, dict[str, Any], dict[str, Any]]]:
    """The time, the symbols and the other columns of each trade."""
    return [
        (row.pop("ts"), {name: row.pop(name) for name in source.SYMBOLS}, row)
        for row in source.trades(count, first=first).to_pylist()
    ]


def arrow(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """An Arrow table, to the server that only acknowledges. Only ours goes through a log: ``dataframe()`` has none."""
    data = source.trades(rig.effort.rows)
    conf = f"ws::addr={rig.ack_server.addr};"
    with (
        Sender(f"{conf}sql_path=off;sf_dir={rig.work / 'sender'};") as sender,
        questdb.QuestDB.from_conf(f"{conf}query_pool_min=0;") as client,
    ):

        def ours(table: str) -> None:
            sender.write(data, table=table, timestamp="ts", symbols=source.SYMBOLS)
            _drain(sender)

        def theirs(table: str) -> None:
            client.dataframe(data, table_name=table, at="ts", symbols=source.SYMBOLS)

        return _race(rig, "arrow_vs_released", data.num_rows, sender=ours, released=theirs)


def _write_rows(data: list[Any], client: Any, drain: Callable[[Any], None], table: str) -> None:
    for at, symbols, columns in data:
        client.row(table, symbols=symbols, columns=columns, at=at)
    drain(client)


def rows(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The same calls of ``row()``, with each client's default settings.

    Python limits ``row()``, which is a call into the JVM. QuestDB's client is compiled code.
    """
    data = _single_rows(rig.effort.rows // 40)
    conf = f"ws::addr={rig.ack_server.addr};"
    write = partial(_write_rows, data)
    with Sender(conf, sql_path="off") as sender, questdb.Sender.from_conf(conf) as released:
        ours, theirs = partial(write, sender, _drain), partial(write, released, _drain_released)
        return _race(rig, "row_vs_released", len(data), sender=ours, released=theirs)


def rows_into_table(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """As :func:`rows`, into tables of the database, against which ``Sender`` checks each row.

    It is the lower ratio of a table with the values' own types, and of one that needs each ``id`` checked.
    """
    data, server = _single_rows(rig.effort.rows // 40), rig.database
    conf = f"ws::addr={server.addr};"

    def turn(client: Any, drain: Callable[[Any], None], columns: str) -> Sample:
        table = rig.new_table("rows", columns=columns)
        job = partial(_write_rows, data, client, drain, table)
        sample = timed(len(data), job, time.process_time)
        check_rows(table, server.settled_count(table), len(data))
        return sample

    ratios = []
    for columns in (source.COLUMNS, source.COLUMNS.replace("id LONG", "id INT")):
        with Sender(conf) as sender, questdb.Sender.from_conf(conf) as released:
            contenders = {
                "sender": partial(turn, sender, _drain, columns),
                "released": partial(turn, released, _drain_released, columns),
            }
            samples = interleave(contenders, 2 * rig.effort.warm_up, 2 * rig.effort.rounds)
            if rig.profile:
                jfr.profile(_Jvm(), f"row_database_vs_released-{len(ratios)}", contenders["sender"])
        ratios.append(Comparison.of_rates(samples["sender"], samples["released"]))
    return {"row_database_vs_released": min(ratios, key=lambda ratio: ratio.value)}


def varying_rows(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The same values through ``row()``: under names that vary from row to row, and under fixed ones."""
    fixed = _single_rows(rig.effort.rows // 40)
    chance = random.Random(0)
    names = {name: [f"{name}_{n}" for n in range(_FIELDS_PER_COLUMN)] for name in fixed[0][2]}
    varying = [
        (at, symbols, {chance.choice(names[name]): value for name, value in columns.items()})
        for at, symbols, columns in fixed
    ]
    with Sender(f"ws::addr={rig.ack_server.addr};sql_path=off;") as sender:

        def write(data: list[Any], table: str) -> None:
            for at, symbols, columns in data:
                sender.row(table, symbols=symbols, columns=columns, at=at)
            _drain(sender)

        writers = {"sender": partial(write, varying), "fixed": partial(write, fixed)}
        samples = _turns(rig, "row_varying_vs_fixed", len(fixed), writers)
    return {"row_varying_vs_fixed": Comparison.of_times(samples["sender"], samples["fixed"])}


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
        for at, symbols, columns in _single_rows(_FLUSH_ROWS, self._rows):
            self._sender.row(self._table, symbols=symbols, columns=columns, at=at)
        self._rows += _FLUSH_ROWS
        if chance:
            time.sleep(chance.uniform(*_PAUSE_SECONDS))
        return timed(_FLUSH_ROWS, partial(self._drain, self._sender), lambda: 0)

    def check(self, who: str) -> None:
        """Counts the table's rows."""
        check_rows(who, self._database.settled_count(self._table), self._rows)


def acknowledgement(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The clients flush in turn, at random intervals.

    Each flush has 50 rows for a new table, after 400 flushes into other tables. ``Sender`` needs three round
    trips where the client needs one: it checks its tables before the rows leave, and afterwards that they were
    not replaced. QuestDB 10.2 does not need the second check.
    """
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
