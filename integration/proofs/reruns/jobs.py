"""Each way to say a statement in Spark. This code runs in the driver."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from integration.proofs.reruns.model import Statement

TASKS = 2
SCHEMA = "ts LONG, k STRING, n LONG, x DOUBLE, note STRING"
NAMES = ("ts", "k", "n", "x", "note", "added")
# SQL has no function for the attempt, but the thread's name has it. A Python worker would cost more than the job.
_ATTEMPT = "int(regexp_extract(reflect('java.lang.Thread', 'currentThread'), '([0-9]+) in stage'))"
_SLEEP = "reflect('java.lang.Thread', 'sleep', {}L) = 'null'"


class Job:
    """A statement with its session, its rows and a catalog of its own."""

    def __init__(self, spark: Any, addr: str, table: str, statement: Statement) -> None:
        self.spark, self.table, self.statement = spark, table, statement
        allow = "off" if statement.mistake == "forbidden" else "on"
        self.options = {"addr": addr, "allow_truncate": allow}
        self.options |= {} if statement.source else {"frame_rows": "2"}
        self.name = f"{table}_{allow}.{table}"
        catalog = f"spark.sql.catalog.{table}_{allow}"
        spark.conf.set(catalog, "org.questdbsf.spark.QuestDbCatalog")
        for key, value in self.options.items():
            spark.conf.set(f"{catalog}.{key}", value)

    def query(self) -> str:
        """Returns SQL for the rows. Each attempt of a task gives them in another order."""
        given = self.statement
        if given.source:
            return given.source
        if given.correction is not None:
            return f"SELECT ts, k, {given.correction}L n, x, note FROM {self.name} WHERE {given.condition}"
        share = max(1, len(given.rows) // TASKS)
        place = f"id - id % {share} + (id + attempt) % {share}"
        if given.fault == "retried":  # The pause lets the earlier rows reach the server.
            last = f"attempt = 0 AND id % {share} = {share - 1}"
            place = f"if({last} AND {_SLEEP.format(1000)}, raise_error('planned'), {place})"
        elif given.fault == "speculated":
            place = f"if(attempt = 0 AND id = {share - 1} AND {_SLEEP.format(30000)}, id, {place})"
        added = given.spelling == "new column"
        schema = SCHEMA + (", added LONG" if added else "")
        text = json.dumps([dict(zip(NAMES, row, strict=False)) for row in given.rows])
        return (
            f"SELECT timestamp_micros(r.ts) ts, r.k, r.n, r.x, r.note{', r.added' if added else ''}"
            f" FROM (SELECT from_json(r'{text}', 'ARRAY<STRUCT<{schema}>>')[int({place})] r"
            f" FROM (SELECT id, {_ATTEMPT} attempt FROM range(0, {len(given.rows)}, 1, {TASKS})))"
        )

    def sql(self, text: str) -> None:
        self.spark.sql(text.format(t=self.name, where=self.statement.condition, rows=self.query()))

    def write(self, mode: str = "overwrite", **options: str) -> Any:
        return self.spark.sql(self.query()).write.mode(mode).options(**options)

    def save(self, mode: str = "overwrite", **options: str) -> None:
        self.write(mode, table=self.table, **self.options, **options).format("questdb-sf").save()

    def write_to(self) -> Any:
        return self.spark.sql(self.query()).writeTo(self.name)

    def overwrite(self) -> None:
        from pyspark.sql.functions import expr

        self.write_to().overwrite(expr(self.statement.condition))


Spellings = dict[str, Callable[[Job], None]]
BY_SESSION: Spellings = {
    "save": Job.save,
    "insertInto": lambda job: job.write().insertInto(job.name),
    "saveAsTable": lambda job: job.write().saveAsTable(job.name),
    "INSERT OVERWRITE": lambda job: job.sql("INSERT OVERWRITE {t} {rows}"),
}
"""The session's ``partitionOverwriteMode`` decides what these replace."""
_DYNAMIC = {"partitionOverwriteMode": "dynamic"}
SPELLINGS: dict[str, Spellings] = {
    "range": {
        "overwrite": Job.overwrite,
        "REPLACE WHERE": lambda job: job.sql("INSERT INTO {t} REPLACE WHERE {where} {rows}"),
    },
    "dynamic": {
        **BY_SESSION,
        "overwritePartitions": lambda job: job.write_to().overwritePartitions(),
        "option of save": lambda job: job.save(partitionOverwriteMode="DYNAMIC"),
        "option of insertInto": lambda job: job.write(**_DYNAMIC).insertInto(job.name),
        "option of saveAsTable": lambda job: job.write(**_DYNAMIC).saveAsTable(job.name),
        "overwrite-mode": lambda job: job.save(**{"overwrite-mode": "dynamic"}),
    },
    "full": {
        **BY_SESSION,
        "overwrite": Job.overwrite,
        "replace": lambda job: job.write_to().replace(),
        "OR REPLACE": lambda job: job.sql("CREATE OR REPLACE TABLE {t} USING questdb AS {rows}"),
        "new column": lambda job: job.write_to().createOrReplace(),
    },
    "append": {
        "save": lambda job: job.save("append", atomic="on"),
        "append": lambda job: job.write_to().option("atomic", "on").append(),
        "insertInto": lambda job: job.write("append", atomic="on").insertInto(job.name),
        "saveAsTable": lambda job: job.write("append", atomic="on").saveAsTable(job.name),
    },
    "delete": {"DELETE": lambda job: job.sql("DELETE FROM {t} WHERE {where}")},
    "truncate": {
        "TRUNCATE": lambda job: job.sql("TRUNCATE TABLE {t}"),
        "DELETE": lambda job: job.sql("DELETE FROM {t}"),
    },
}
