"""Adds advice to the errors that Spark raises about the connector without asking it."""

from __future__ import annotations

import re
from typing import Any

_CATALOG = "spark.sql.catalog.questdb"
_NO_CATALOG = re.compile(
    r"direct query on files: questdb\b"
    r"|\[(?:TABLE_OR_VIEW|SCHEMA)_NOT_FOUND] The [a-z ]+ (?:`spark_catalog`\.)?`questdb`"
)
_ADD_CATALOG = (
    "This session has no catalog named questdb. If you mean a table of QuestDB, remove addr from the statement, "
    "fill in your own addr and run: "
    f'spark.conf.set("{_CATALOG}", "org.questdbsf.spark.QuestDbCatalog"); '
    f'spark.conf.set("{_CATALOG}.addr", addr)'
)
_LOAD_CATALOG = (
    "On a thread without an active session, Spark's saveAsTable finds only a catalog that has been used before. "
    "If you meant to append to a table of QuestDB, repeat the write after you run: "
    'spark.sql("SHOW NAMESPACES IN questdb")'
)
_UNLOADED_CATALOG = re.compile(
    r"\[TABLE_OR_VIEW_ALREADY_EXISTS]|The schema `spark_catalog`\.`questdb`"
)
_OTHER_PARTITIONING = re.compile(
    r"The provided partitioning.*table: +(hours|days|months|years)\(", re.DOTALL
)
_OMIT_PARTITIONING = (
    "To append to a table of QuestDB, remove partitionBy: the table keeps its own partitions."
)
_NO_VERSIONS = "QuestDB keeps no old versions, so read the table as it is, and filter on its designated timestamp."
_OF_OTHER_SQL = {
    r"near '(OPTIMIZE|VACUUM)'": "QuestDB manages its own files, so remove the statement.",
    r"near 'RESTORE'|view `HISTORY` cannot": _NO_VERSIONS,
    r"near 'DEDUP'.*\bALTER\b": (
        "Run this statement with questdb_sf.spark.execute or in QuestDB's web console, without the catalog's name."
    ),
    r"Syntax error.*\b(SAMPLE\s+BY|LATEST\s+ON|ASOF\s+JOIN)\b": (
        "Spark does not know QuestDB's SQL. Fill in your own addr and query, without the catalog's name, and run: "
        'spark.read.format("questdb-sf").option("addr", addr).option("query", query).load()'
    ),
    r"""(near 'TIMESTAMP'|data type "SYMBOL").*\bCREATE\b""": (
        "Spark has its own clauses for symbols, the timestamp and any keys. With your own names, run: "
        "CREATE TABLE questdb.trades (id BIGINT, side STRING, ts TIMESTAMP) PARTITIONED BY (days(ts)) "
        "TBLPROPERTIES (symbols 'side', dedup_keys 'id')"
    ),
}
"""Advice by Spark's words, for statements of Delta and of QuestDB that name a table of the catalog."""


def with_statement(refusal: str, *, of_stream: bool = False) -> str:
    """Adds the other problems and the corrected statement to Spark's refusal of this thread's write."""
    from pyspark import SparkContext

    write = SparkContext._jvm.org.questdbsf.spark.advice.statement.UnplannedWrite
    return str(write.corrected(refusal, of_stream))


def with_advice(error: Any) -> Any:
    """Extends PySpark's exception for a catalog that is not found, others' SQL, partitionBy or a missing checkpoint."""
    from pyspark.errors import AnalysisException, IllegalArgumentException

    if not isinstance(error, AnalysisException | IllegalArgumentException):
        return error
    field = "_desc" if hasattr(error, "_desc") else "desc"  # Spark 4 and Spark 3.5
    text = getattr(error, field, None) or ""
    if isinstance(error, IllegalArgumentException):
        if _OTHER_PARTITIONING.search(text):
            setattr(error, field, f"{text.rstrip()}\n{_OMIT_PARTITIONING}")
    elif "checkpointLocation must be specified" in text:
        setattr(error, field, with_statement(text, of_stream=True))
    elif advice := _about_sql(text) or _about_catalog(error, text):
        setattr(error, field, f"{text.rstrip()}\n{advice}")
    return error


def _about_sql(text: str) -> str | None:
    if re.search(r"\bquestdb\.", text):
        for words, advice in _OF_OTHER_SQL.items():
            if re.search(words, text, re.IGNORECASE | re.DOTALL):
                return advice
    return None


def _about_catalog(error: Any, text: str) -> str | None:
    from pyspark.sql import SparkSession

    session = SparkSession._instantiatedSession
    if session is None or not (_NO_CATALOG.search(text) or _UNLOADED_CATALOG.search(text)):
        return None
    if session.conf.get(_CATALOG, None) is None:
        return _ADD_CATALOG if _NO_CATALOG.search(text) else None
    if "direct query on files" in text:
        return f"The catalog has no such table, or the statement asks for a version of it. {_NO_VERSIONS}"
    trace = getattr(error, "_stackTrace", None) or getattr(error, "stackTrace", None) or ""
    if ".saveAsTable(" in trace and session._jvm.SparkSession.getActiveSession().isEmpty():
        return _LOAD_CATALOG
    return None
