"""The Spark program that a user would write for a job."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from integration.proofs.combinations import model
from integration.proofs.combinations.jobs import Choice, Job, makes_bars, tasks
from questdb_sf.spark import parse_messages

CATALOG = "combinations"
FIELDS = "ts TIMESTAMP, pair STRING, id LONG, amount LONG, price DOUBLE"
_JSON = {"json_column": "value", "json_schema": FIELDS, "json_rows": "data"}
_BARS = """
    SELECT window.start AS ts, {groups}, sum(id) AS id, min(amount) AS amount, max(price) AS price,
           max(version) AS version
    FROM {{trades}} GROUP BY window(ts, '1 minute'), {groups}
"""


def start(spark: Any, job: Job, addr: str, table: str, work: Path) -> Any:
    """Starts the stream, which reads ``work/input``."""
    spark.conf.set("spark.sql.shuffle.partitions", tasks(job))
    writer = (
        _frame(spark, job, work / "input")
        .writeStream.outputMode("update" if Choice.UPDATE in job else "append")
        .option("checkpointLocation", str(work / "checkpoint"))
    )
    options = _options(job, work)
    if Choice.TO_TABLE in job:
        return writer.options(**options).toTable(f"{CATALOG}.{table}")
    options |= {"addr": addr} | ({"table": table} if Choice.ONE_TABLE in job else {})
    if Choice.FOREACH_BATCH in job:
        return writer.foreachBatch(
            lambda batch, _: batch.write.format("questdb-sf").mode("append").save(**options)
        ).start()
    return writer.format("questdb-sf").options(**options).start()


def _frame(spark: Any, job: Job, source: Path) -> Any:
    columns = FIELDS if Choice.TYPED in job else "value STRING"
    frame = spark.readStream.json(str(source), f"{columns}, version LONG, target STRING")
    if Choice.PARSED in job:
        frame = parse_messages(frame, _JSON).where("sf_error IS NULL")
        net = f"amount - {model.FEE} AS amount"
        frame = frame.selectExpr("ts", "pair", "id", net, "price", "version", "target")
    if makes_bars(job):
        groups = "pair, target" if Choice.TABLE_COLUMN in job else "pair"
        return spark.sql(_BARS.format(groups=groups), trades=frame)
    return frame if Choice.TABLE_COLUMN in job else frame.drop("target")


def _options(job: Job, work: Path) -> dict[str, str]:
    by_choice = {
        Choice.STORE: {
            "commit_on": "store",
            "sf_dir": str(work / "sf"),
            "sf_min_free_bytes": "64m",
        },
        Choice.VERSIONS: {"version_column": "version"},
        Choice.EXACTLY_ONCE: {"exactly_once": "on"},
        Choice.JSON_COLUMN: _JSON,
        Choice.TABLE_COLUMN: {"table_column": "target"},
        Choice.LETTERS: {"on_row_error": "dead_letter", "dead_letter_dir": str(work / "letters")},
        Choice.NEW: {"create_table": "on", "symbols": "pair"},
    }
    options = {"timestamp": "ts", "reconnect_max_backoff_millis": "1000"}
    for choice in job:
        options |= by_choice.get(choice, {})
    if {Choice.UPDATE, Choice.STORE, Choice.FOREACH_BATCH} <= set(job):
        options["allow"] = "UPDATES_OUT_OF_ORDER"
    if Choice.EXACTLY_ONCE not in job:
        if Choice.UPDATE in job and Choice.FOREACH_BATCH not in job:
            options["update_keys"] = ",".join(model.keys(job))
        elif Choice.NEW in job:
            options["dedup_keys"] = ",".join(model.keys(job))
    return options
