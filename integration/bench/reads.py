"""Spark's reads: full scans by us, JDBC and the released client, and the work that is pushed to the server."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from functools import partial
from typing import Any

from integration.bench import jfr
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave, timed

_SCHEMA = "ts timestamp, symbol string, price double, id long, buy boolean, size int, note string"
_WEEK_MICROS = 7 * 86_400_000_000
_DAY = "ts >= '2024-01-04T00:00:00Z' AND ts < '2024-01-05T00:00:00Z'"


def _create_week(rig: Rig, rows: int, symbols: int = 8) -> str:
    table = rig.unique("week")
    rig.database.sql(
        f"CREATE TABLE {table} AS (SELECT timestamp_sequence('2024-01-01', {_WEEK_MICROS // rows}) ts, "
        f"rnd_symbol({symbols}, 4, 6, 0) symbol, rnd_double() price, x id, rnd_boolean() buy, rnd_int() size, "
        f"rnd_varchar(8, 12, 0) note FROM long_sequence({rows})) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    rig.database.await_applied(table, 300)
    return table


def _ours(rig: Rig, table: str) -> Any:
    return rig.spark.read.format("questdb-sf").options(addr=rig.database.addr, table=table).load()


def _jdbc(rig: Rig, table: str) -> Any:
    return rig.spark.read.format("jdbc").options(**rig.jdbc, dbtable=table, fetchsize=10_000).load()


def _released(rig: Rig, table: str) -> Any:
    addr = rig.database.addr

    def task(_: Iterator[Any]) -> Iterator[Any]:
        import pyarrow as pa
        import questdb

        with questdb.QuestDB.from_conf(f"ws::addr={addr};") as client:
            for batch in client.query(f"SELECT * FROM {table}").iter_arrow():
                # Spark takes no dictionary arrays.
                yield batch.set_column(1, "symbol", batch["symbol"].cast(pa.string()))

    return rig.spark.range(0, 1, 1, 1).mapInArrow(task, _SCHEMA)


def _metric(rig: Rig, name: str) -> int:
    """Returns a metric of the last query as the SQL tab has it; the highest, if several operators report it."""
    rig.spark.sparkContext._jsc.sc().listenerBus().waitUntilEmpty()
    store = rig.spark._jsparkSession.sharedState().statusStore()
    query = store.executionsList().last()
    values, metrics = store.executionMetrics(query.executionId()), query.metrics()
    as_java = rig.spark._jvm.scala.collection.JavaConverters
    texts = dict(as_java.mapAsJavaMap(values).items())
    named = (m.accumulatorId() for m in as_java.seqAsJavaList(metrics) if m.name() == name)
    return max(int(texts.get(number, "0").replace(",", "")) for number in named)


def _scan(rig: Rig, name: str, load: Callable[[], Any], rows: int) -> Sample:
    """The time includes planning. The rows are counted from Spark's metrics, which costs no contender anything."""

    def job() -> None:
        load().coalesce(1).write.format("noop").mode("append").save()

    sample = timed(rows, job, rig.spark_cpu)
    check_rows(name, _metric(rig, "number of output rows"), rows)
    return sample


def read(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """A table of 7 columns and 7 days."""
    effort, rows = rig.effort, rig.effort.rows // 2
    table = _create_week(rig, rows)
    ((day_rows,),) = rig.database.sql(f"SELECT count() FROM {table} WHERE {_DAY}")
    ours = partial(_scan, rig, "ours", partial(_ours, rig, table), rows)
    results = {}
    if "read_day_bytes" in keys:
        day = partial(_scan, rig, "one day", lambda: _ours(rig, table).where(_DAY), day_rows)

        def received(scan: Callable[[], Sample]) -> float:
            scan()
            return _metric(rig, "bytes read from QuestDB")

        results["read_day_bytes"] = Comparison([received(day)], [received(ours)])
    if "read_vs_released" in keys:
        released = partial(_scan, rig, "released", partial(_released, rig, table), rows)
        samples = interleave({"ours": ours, "released": released}, effort.warm_up, effort.rounds)
        results["read_vs_released"] = Comparison.of_rates(*samples.values())
    if "read_vs_jdbc" in keys:
        # JDBC takes seconds for a scan, so it warms up on one day and has half the rounds.
        one_day = f"(SELECT * FROM {table} WHERE {_DAY}) one_day"
        for _ in range(effort.warm_up):
            ours()
            _scan(rig, "jdbc", partial(_jdbc, rig, one_day), day_rows)
        jdbc = partial(_scan, rig, "jdbc", partial(_jdbc, rig, table), rows)
        samples = interleave({"ours": ours, "jdbc": jdbc}, 0, (effort.rounds + 1) // 2)
        results["read_vs_jdbc"] = Comparison.of_rates(*samples.values())
    if rig.profile:
        jfr.profile(rig.spark._jvm, "read", ours)
    rig.database.sql(f"DROP TABLE {table}")
    return results


def _grouping(rig: Rig, table: str, rows: int) -> Comparison:
    """Both sides are timed from loading the DataFrame until Python has the groups."""
    functions = "count(*) AS trades, sum(price) AS total"

    def turn(name: str, frame: Callable[[], Any]) -> Sample:
        groups: list[Any] = []
        sample = timed(rows, lambda: groups.extend(frame().collect()), rig.spark_cpu)
        check_rows(name, sum(group.trades for group in groups), rows)
        return sample

    def pushed() -> Any:
        _ours(rig, table).createOrReplaceTempView("week")
        return rig.spark.sql(f"SELECT symbol, {functions} FROM week GROUP BY symbol")

    def query() -> Any:
        text = f"SELECT symbol, {functions} FROM {table} GROUP BY symbol"
        return (
            rig.spark.read.format("questdb-sf").options(addr=rig.database.addr, query=text).load()
        )

    contenders = {side.__name__: partial(turn, side.__name__, side) for side in (pushed, query)}
    # The turns are short, and most of their code runs once in each.
    samples = interleave(contenders, 4 * rig.effort.warm_up, 3 * rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, "group_vs_query", contenders["pushed"])
    return Comparison.of_times(samples["pushed"], samples["query"])


def _join(rig: Rig, table: str, rows: int) -> Comparison:
    """The small side has no filter of its own."""
    counts = dict(rig.database.sql(f"SELECT symbol, count() FROM {table} ORDER BY symbol LIMIT 2"))
    small = rig.spark.sql("VALUES (?), (?) AS small(symbol)", args=list(counts))
    received = []
    for frame, expected in (
        (_ours(rig, table).join(small, "symbol"), sum(counts.values())),
        (_ours(rig, table), rows),
    ):
        _scan(rig, "the join", lambda frame=frame: frame, expected)
        received.append([float(_metric(rig, "bytes read from QuestDB"))])
    return Comparison(*received)


def pushdown(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The same columns, with more rows and 100 symbols."""
    rows = rig.effort.rows * 5 // 2
    table = _create_week(rig, rows, symbols=100)
    cases = {"group_vs_query": _grouping, "join_bytes": _join}
    results = {key: cases[key](rig, table, rows) for key in keys}
    rig.database.sql(f"DROP TABLE {table}")
    return results
