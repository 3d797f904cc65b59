"""Sets up a write's table and views. The JVM's ``SfTables`` does the work."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from questdb_sf._text import statements
from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.spark._failures import own_errors
from questdb_sf.spark._options import SinkOptions, as_texts
from questdb_sf.spark._session import connector, context_of

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def prepare(
    frame: DataFrame,
    options: SinkOptions | Mapping[str, Any],
    views: Mapping[str, str] | None = None,
) -> None:
    """Creates the table as the write would, adds its new columns, and creates the missing materialized views.

    It writes no rows, and is idempotent, also when two jobs start together. If an existing view has another query, it
    fails and leaves the view unchanged. It first waits for the server as long as the write would, which
    ``reconnect_max_duration_millis`` sets. It needs the driver's process, so it does not work through Spark Connect.

    Example::

        days = "SELECT ts, sum(fare) AS fares FROM trips SAMPLE BY 1d"
        prepare(trips, options, views={"trip_days": days})

    :param frame: the streaming or batch DataFrame to write
    :param options: the options of the write, with ``table``
    :param views: each view's ``SELECT`` statement in QuestDB's SQL, by the view's name
    :raises ~questdb_sf.errors.QuestDBSfError: the error that the write would raise at its start; ``QUERY_FAILED`` if
        the server rejects a view's query; ``OUTAGE_BUDGET_EXHAUSTED`` if no server answers in time
    """
    if not hasattr(type(frame), "writeStream"):
        raise _wrong("the DataFrame first", frame)
    if not isinstance(options, SinkOptions | Mapping):
        raise _wrong("the options as a mapping", options)
    if not (views is None or isinstance(views, Mapping)):
        raise _wrong("the views as a mapping from names to queries", views)
    queries = dict(views or {})
    for text in (*queries, *queries.values()):
        if not isinstance(text, str):
            raise _wrong("each view's name and query as strings", text)
        statements.require_unicode(text)
    tables = connector(context_of(frame.sparkSession, "prepare"), "driver.SfTables")
    with own_errors():
        tables.prepare(frame._jdf, as_texts(options), queries)


def _wrong(wanted: str, given: object) -> ConfigError:
    return ConfigError(
        ErrorCode.CONFIG_INVALID_VALUE, f"prepare takes {wanted}, but got {type(given).__name__}"
    )
