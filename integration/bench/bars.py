"""The figures that are measured, and the bar of each.

In a key, ``released`` is QuestDB's released Python client. *The floor* is the least work that a Spark writer
can do: it only copies each cell into an array. *Sending* goes to a server that only acknowledges. An append to
a table without deduplication keys has ``atomic=off``, except in the ``default_`` and ``exact_`` keys.
``unchecked`` is the same write with ``allow=ROWS_MERGED``, which does not look for different rows with equal keys.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final, Literal

CPU: Final = "CPU s/M rows"
SHAPES: Final = {
    "logs": "log lines",
    "books": "order books",
    "decimals": "wide decimals",
    "doubles": "300 doubles",
}


@dataclass(frozen=True)
class Bar:
    """A ratio of rates that must reach ``limit``, or a ratio of times or bytes that must stay within it."""

    key: str
    what: str
    limit: float
    unit: Literal["M rows/s", "ms", "MB", "CPU s/M rows"] = "M rows/s"

    @property
    def at_most(self) -> bool:
        """Whether a lower ratio is better."""
        return self.unit != "M rows/s"

    def met(self, value: float) -> bool:
        """Whether a ratio meets the bar."""
        return value <= self.limit if self.at_most else value >= self.limit

    def __str__(self) -> str:
        return f"{'≤' if self.at_most else '≥'} {self.limit:.3g}"


BARS = {
    bar.key: bar
    for bar in (
        Bar("default_vs_jdbc", "A default write, against JDBC", 7),
        Bar("default_vs_java", "A default write, against the Java client", 2),
        Bar("overlap_vs_java", "The same from tasks that overlap in time", 1.5),
        Bar("shuffle_vs_java", "The same with shuffled rows", 1.5),
        Bar("large_vs_java", "Ten million rows, against the Java client", 2),
        Bar("large_overlap_vs_java", "The same from tasks that overlap in time", 1.5),
        Bar("large_shuffle_vs_java", "The same with shuffled rows", 1.5),
        Bar("default_vs_released", "A default write, against the Python client", 1.2),
        Bar("database_vs_java", "A write with atomic=off, against the Java client", 2),
        Bar("database_vs_released", "A write with atomic=off, against the Python client", 1.2),
        Bar("database_vs_jdbc", "A write with atomic=off, against JDBC", 7),
        Bar("batch_vs_java", "Sending alone, against the Java client", 1.8),
        Bar("batch_vs_released", "Sending alone, against the Python client", 3.2),
        Bar("batch_vs_floor", "Sending alone, against the floor", 0.8),
        Bar("symbols_vs_floor", "Sending 75,000 symbols, against the floor", 0.7),
        Bar("wide_vs_floor", "Sending 300 columns, against the floor", 0.7),
        Bar("shapes_vs_floor", "The lowest of the four shapes, against the floor", 0.75),
        Bar("logs_vs_released", "Sending log lines, against the Python client", 1.8),
        Bar("books_vs_released", "Sending order books, against the Python client", 2.2),
        *(
            Bar(f"{name}_{key}", text.format(what), limit)
            for key, text, limit in (
                ("vs_floor", "Sending {}, against the floor", 0.75),
                ("vs_client", "Sending {}, against the faster client", 1),
                ("database_vs_client", "Storing {}, against the faster client", 1),
            )
            for name, what in SHAPES.items()
        ),
        Bar("json_vs_from_json", "Sending JSON messages, against Spark's parser", 2),
        Bar("parse_vs_from_json", "Parsing JSON in a DataFrame, against Spark's parser", 1),
        Bar("json_rows_vs_explode", "Sending arrays in JSON, against Spark's explode", 2),
        Bar("store_vs_ack", "A stream with store, against one with ack", 0.95),
        Bar("catch_up_vs_batch", "Catching up on 1,000 micro-batches, against one write", 0.7),
        Bar("far_catch_up_vs_stream", "Catching up at 80 ms, against 5 micro-batches a second", 1),
        Bar("once_vs_keys", "A stream with exactly_once, against one with keys", 0.714),
        Bar("warm_keys_vs_by_hand", "The running job with keys, against one written by hand", 3),
        Bar("warm_once_vs_by_hand", "The running job with exactly_once, against the same", 1.8),
        Bar("view_job_vs_by_hand", "The job with a view, against one written by hand", 1.5),
        Bar("job_vs_by_hand", "The job of two streams, against one written by hand", 1.5),
        Bar("kafka_shape_vs_java", "A stream from 32 tasks, against the Java client", 2.5),
        Bar("arrow_vs_released", "Arrow without Spark, against the Python client", 3),
        Bar("row_vs_released", "Single rows, against the Python client", 0.4),
        Bar("row_database_vs_released", "Single rows into a table, against the Python client", 0.4),
        Bar("row_varying_vs_fixed", "Single rows with varying fields, against fixed", 3, "ms"),
        Bar(
            "row_new_process_vs_released", "Rows of a new process, against the Python client", 0.35
        ),
        Bar("read_vs_jdbc", "A full scan, against JDBC", 8),
        Bar("read_vs_released", "A full scan, against the Python client", 1.5),
        Bar("ack_vs_released", "Acknowledging 50 rows, against the Python client", 4, "ms"),
        Bar("small_batch_vs_noop", "A micro-batch of 100 rows, against noop", 1.5, "ms"),
        Bar("many_tasks_vs_noop", "A micro-batch from 200 tasks, against noop", 1.6, "ms"),
        Bar("exact_small_vs_direct", "A micro-batch of 100 rows, against atomic=off", 1.1, "ms"),
        Bar(
            "exact_large_vs_direct", "A micro-batch of 100,000 rows, against atomic=off", 1.1, "ms"
        ),
        Bar("exact_tasks_vs_direct", "A micro-batch from 200 tasks, against atomic=off", 1, "ms"),
        Bar("exact_bulk_vs_direct", "A write of five million rows, against atomic=off", 1, "ms"),
        Bar("warm_keys_vs_unchecked", "The running job with keys, against no check", 1.1, "ms"),
        Bar("upsert_vs_unchecked", "An upsert of ten million rows, against no check", 1.1, "ms"),
        Bar("server_cpu_200_vs_2", "The server's CPU for 200 small tasks, against two", 2, CPU),
        Bar("server_cpu_32_vs_2", "The server's CPU for 32 large tasks, against two", 1.2, CPU),
        Bar("spark_cpu_vs_server", "Spark's CPU for those 32 tasks, against the server's", 2, CPU),
        Bar("group_vs_query", "GROUP BY, against the same in QuestDB's SQL", 1.5, "ms"),
        Bar("replace_100_vs_10", "Replacing one day of 100, against one of 10", 1.5, "ms"),
        Bar("replace_vs_append", "Replacing one day, against appending its rows", 3, "ms"),
        Bar("replace_keys_vs_append", "Replacing a day with keys, against an append", 2.5, "ms"),
        Bar("replace_local_vs_append", "Replacing a local day, against an append", 4, "ms"),
        Bar("merge_vs_delta", "Merging 1,000 rows, against Delta Lake", 8),
        Bar("merge_million_vs_delta", "Merging a million rows, against Delta Lake", 2),
        Bar("merge_keys_vs_delta", "Merging 100 keys of a dimension, against Delta Lake", 5),
        Bar("merge_delete_vs_delta", "A merge that also deletes, against Delta Lake", 1),
        Bar("read_day_bytes", "Reading one day of seven, against all", 1 / 6, "MB"),
        Bar("join_bytes", "A join with 2 of 100 symbols, against all", 0.05, "MB"),
    )
}
