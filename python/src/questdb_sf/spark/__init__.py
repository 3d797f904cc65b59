"""The sink for PySpark users: the jar on the session, typed options, errors, counters and history.

Imports the standard library only, pyspark where it is used, and starts no JVM. ::

    from pyspark.sql import SparkSession
    from questdb_sf.spark import SinkOptions, configure, on_error

    spark = configure(SparkSession.builder).getOrCreate()
    on_error(spark, print)
    options = SinkOptions(addr="localhost:9000", table="trips", timestamp="ts", symbols=["city"])
    stream.writeStream.format("questdb-sf").options(**options)...
"""

from questdb_sf.spark._counters import counters, watch
from questdb_sf.spark._delivery import await_visible
from questdb_sf.spark._display import Counters, ExecutorCounters
from questdb_sf.spark._events import (
    Registration,
    SinkError,
    SinkEvent,
    WriteSummary,
    on_error,
    on_event,
)
from questdb_sf.spark._failures import failure
from questdb_sf.spark._files import check_files
from questdb_sf.spark._history import History, history
from questdb_sf.spark._options import SinkOptions
from questdb_sf.spark._parse import parse_messages
from questdb_sf.spark._plan import PlannedColumn, WritePlan, plan
from questdb_sf.spark._prepare import prepare
from questdb_sf.spark._repair import Repair
from questdb_sf.spark._session import FORMAT, PLUGIN, configure, jar_path
from questdb_sf.spark._source import MessageSource
from questdb_sf.spark._sql import execute

__all__ = [
    "FORMAT",
    "PLUGIN",
    "Counters",
    "ExecutorCounters",
    "History",
    "MessageSource",
    "PlannedColumn",
    "Registration",
    "Repair",
    "SinkError",
    "SinkEvent",
    "SinkOptions",
    "WritePlan",
    "WriteSummary",
    "await_visible",
    "check_files",
    "configure",
    "counters",
    "execute",
    "failure",
    "history",
    "jar_path",
    "on_error",
    "on_event",
    "parse_messages",
    "plan",
    "prepare",
    "watch",
]
