"""Waits until written rows can be queried."""

from __future__ import annotations

import math
from collections.abc import Collection
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from questdb_sf.errors import ConfigError, ErrorCode, UseError, error_of
from questdb_sf.spark._session import connector, is_connect, label

if TYPE_CHECKING:
    from pyspark.sql import SparkSession
    from pyspark.sql.streaming import StreamingQuery

_WAIT = "org.questdbsf.spark.monitor.VisibilityWait"
_LONGEST_MILLIS = 2**53


def await_visible(
    written: StreamingQuery | SparkSession,
    timeout: float | timedelta = 300,
    *,
    table: str | None = None,
    views: bool | Collection[str] = False,
) -> None:
    """Waits until written rows can be queried in QuestDB, and raises if they cannot.

    A write may succeed while its rows wait on disk, or while QuestDB has suspended their table. A scheduled job calls
    this last, so that it fails if its rows do not arrive. A few rows in the dead-letter queue do not fail the call;
    check ``rows_dropped`` for those.

    The call also waits for the tables' materialized views with immediate refresh, and warns if one stays behind.

    Example::

        await_visible(query, timeout=600)
        await_visible(spark, table="trips")  # after a batch write

    :param written: a stream, for all rows that it has committed, including those that its earlier runs have left on
        disk. If the stream ends by itself, as with ``availableNow``, this first waits for its end. Or a session, for
        the rows of the application's batch writes; through Spark Connect, of that session's own.
    :param timeout: the longest wait, in seconds
    :param table: with a session, the one table whose writes count
    :param views: whether to raise instead of warning if a materialized view stays behind; or the names of the
        only views for which to raise
    :raises ~questdb_sf.errors.DeliveryError: ``ROWS_NOT_VISIBLE`` with the write's health and its fix: after the
        timeout, or at once if waiting cannot help
    """
    seconds = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
    if isinstance(seconds, bool) or not isinstance(seconds, int | float) or not seconds > 0:
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"await_visible: timeout must be a number of seconds above 0, but is {timeout!r}",
        )
    required = _required_views(views)
    given: Any = written
    is_stream = hasattr(type(given), "awaitTermination")
    if not (is_stream or hasattr(type(given), "readStream")):
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"await_visible takes a streaming query, or the session for batch writes, but got {type(given).__name__}",
        )
    if is_stream and table is not None:
        raise ConfigError(
            ErrorCode.CONFIG_CONFLICT,
            "await_visible: table selects among batch writes; leave it out for a stream",
        )
    millis = math.ceil(min(1000 * seconds, _LONGEST_MILLIS))
    ask = _through_connect if is_connect(given) else _through_py4j
    problem = ask(given, is_stream, table or "", millis, required)
    if problem:
        code, _, message = problem.partition(": ")
        raise error_of(code, message)


def _required_views(views: object) -> str:
    """The form that the JVM takes. No view has a comma or an asterisk in its name."""
    if isinstance(views, bool):
        return "*" if views else ""
    if isinstance(views, Collection) and not isinstance(views, str):
        names = [name for name in views if isinstance(name, str) and name]
        if len(names) == len(views):
            return ",".join(names)
    raise ConfigError(
        ErrorCode.CONFIG_INVALID_VALUE,
        f"await_visible: views must be True, False or a list of names, but is {views!r}",
    )


def _through_py4j(written: Any, is_stream: bool, table: str, millis: int, views: str) -> str:
    from pyspark import SparkContext

    context = SparkContext._active_spark_context
    if context is None:
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            "await_visible: the Spark session is stopped; call it before spark.stop()",
        )
    wait = connector(context, "monitor.VisibilityWait")
    if is_stream:
        return str(wait.problemOfStream(written._jsq, millis, views))
    return str(wait.problem("", table, millis, views))


def _through_connect(written: Any, is_stream: bool, table: str, millis: int, views: str) -> str:
    """Spark computes a projection of a local row on the driver, while it optimizes the query."""
    spark = written._session if is_stream else written
    call = "'problem', :stream, :name, bigint(:millis), :views"
    statement = f"SELECT reflect('{_WAIT}', {call}) FROM VALUES (1)"
    stream = str(written.id) if is_stream else ""
    arguments = {"stream": stream, "name": table, "millis": millis, "views": views}
    problem = str(spark.sql(statement, arguments).collect()[0][0])
    if not problem and is_stream and (error := written.exception()) is not None:
        cause = str(error).partition("\n")[0]  # it has failed before the sink knew of it
        return f"{ErrorCode.ROWS_NOT_VISIBLE}: stream {label(written)} has failed: {cause}"
    return problem
