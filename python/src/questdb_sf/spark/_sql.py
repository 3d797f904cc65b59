"""Runs QuestDB's own SQL. The JVM's ``SfSql`` does the work."""

from __future__ import annotations

import json
import uuid
from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from questdb_sf._text import statements
from questdb_sf.errors import ConfigError, ErrorCode, error_of
from questdb_sf.spark._options import SinkOptions, as_texts
from questdb_sf.spark._session import connect_lacks_jar, connector, context_of, is_connect

if TYPE_CHECKING:
    from pyspark.sql import DataFrame, SparkSession

_CONNECT = "org.questdbsf.spark.sql.ConnectSql"
_REQUESTS = "spark.questdb.secret."


def execute(
    spark: SparkSession,
    sql: str,
    options: SinkOptions | Mapping[str, Any] | None = None,
    **more: Any,
) -> DataFrame:
    """Runs one statement of QuestDB's SQL now, and never sends it twice. Also works through Spark Connect.

    If the statement changes a WAL table, this waits until the table shows the change. It first waits for the tables
    and materialized views that it reads, and fails if they are not current, unless ``wait_for_wal`` is off. It
    refreshes the views of a changed table, or is rejected first if one of them cannot follow.

    Example::

        execute(spark, "ALTER TABLE trips ADD COLUMN tip DOUBLE", addr="localhost:9000")
        execute(spark, "SELECT * FROM wal_tables()", options).show()

    :param spark: the session
    :param sql: one statement, with or without a final semicolon
    :param options: the options of a read or a write, of which the connection settings, ``nanos`` and ``wait_for_wal``
        apply. Without
        an address, the session's QuestDB catalog or ``QDB_CLIENT_CONF`` names the server.
    :param more: further options, which take precedence; ``conf`` is short for ``connect_string``
    :returns: a local DataFrame of at most 100,000 rows, which is empty if the statement has no result. Using it
        does not run the statement again.
    :raises ~questdb_sf.errors.QuestDBSfError: ``QUERY_FAILED`` or ``TABLE_MISSING`` with the position of the server's
        error; ``OUTCOME_UNKNOWN`` if the response is lost; ``TABLE_SUSPENDED`` if the change was accepted but is not
        applied; ``LIMIT_EXCEEDED`` if the result is too large
    """
    if not hasattr(type(spark), "readStream"):
        raise _wrong("the Spark session first", spark)
    if not isinstance(sql, str):
        raise _wrong("the statement as a string", sql)
    if not (options is None or isinstance(options, SinkOptions | Mapping)):
        raise _wrong("the options as a mapping or as keywords", options)
    statements.require_unicode(sql)
    if "conf" in more:
        more.setdefault("connect_string", more.pop("conf"))
    texts = {
        name.lower(): text
        for given in (options or {}, more)
        for name, text in as_texts(given).items()
    }
    if is_connect(spark):
        return _through_connect(spark, sql, texts)
    return _through_py4j(spark, sql, texts)


def _wrong(wanted: str, given: object) -> ConfigError:
    return ConfigError(
        ErrorCode.CONFIG_INVALID_VALUE, f"execute takes {wanted}, but got {type(given).__name__}"
    )


def _through_py4j(spark: Any, sql: str, options: dict[str, str]) -> DataFrame:
    from py4j.protocol import Py4JJavaError
    from pyspark.sql import DataFrame

    runner = connector(context_of(spark, "execute"), "sql.CancellableSql")()
    try:
        return DataFrame(runner.execute(spark._jsparkSession, sql, options), spark)
    except Py4JJavaError as error:
        thrown = error.java_exception
        if thrown.getClass().getName() != "org.questdbsf.error.SfException":
            raise
        raise error_of(thrown.code().name(), thrown.detail()) from None
    except BaseException:  # Ctrl-C, which Py4J may report as an error of its own
        with suppress(Exception):
            runner.cancel()
        raise


def _through_connect(spark: Any, sql: str, options: dict[str, str]) -> DataFrame:
    """The JVM's ``ConnectSql`` explains the call."""
    name = f"questdb_sf_{uuid.uuid4().hex}"
    spark.conf.set(_REQUESTS + name, json.dumps({"sql": sql, "options": options}))
    try:
        call = f"SELECT reflect('{_CONNECT}', 'problem', '{name}') FROM VALUES (1)"
        problem = str(spark.sql(call).collect()[0][0])
    except Exception as error:
        spark.conf.unset(_REQUESTS + name)
        if "UNEXPECTED_CLASS_TYPE" in str(error):
            raise connect_lacks_jar() from error
        raise
    if problem:
        raise error_of(problem.partition(": ")[0], problem)
    try:
        return _copy(spark, spark.table(name))
    finally:
        spark.catalog.dropTempView(name)


def _copy(spark: Any, view: Any) -> DataFrame:
    """Copies a view's rows, so that they outlive it. Timestamps travel as numbers, which no time zone changes."""
    from pyspark.sql.connect import functions as sf
    from pyspark.sql.types import TimestampType

    fields = view.schema.fields
    if not fields:
        empty: DataFrame = spark.range(0).drop("id")
        return empty
    names = [f"c{i}" for i in range(len(fields))]
    times = [
        name for name, one in zip(names, fields, strict=True) if one.dataType == TimestampType()
    ]
    plain = view.toDF(*names).select(
        *(sf.unix_micros(name).alias(name) if name in times else name for name in names)
    )
    local: DataFrame = spark.createDataFrame(plain.collect(), plain.schema).select(
        *(
            (sf.timestamp_micros(name) if name in times else sf.col(name)).alias(
                one.name, metadata=one.metadata
            )
            for name, one in zip(names, fields, strict=True)
        )
    )
    return local
