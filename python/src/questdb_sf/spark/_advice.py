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
    "put in your own addr and run: "
    f'spark.conf.set("{_CATALOG}", "org.questdbsf.spark.QuestDbCatalog"); '
    f'spark.conf.set("{_CATALOG}.addr", addr)'
)


def with_statement(refusal: str, *, of_stream: bool = False) -> str:
    """Adds the other problems and the corrected statement to Spark's refusal of this thread's write."""
    from py4j.java_gateway import JavaPackage
    from pyspark import SparkContext

    write = SparkContext._jvm.org.questdbsf.spark.correction.UnplannedWrite
    if isinstance(write, JavaPackage):  # the jar is of an earlier release
        return refusal
    return str(write.corrected(refusal, of_stream))


def with_advice(error: Any) -> Any:
    """Extends PySpark's exception for a missing catalog, or for a stream of the sink without a checkpoint."""
    from pyspark.errors import AnalysisException
    from pyspark.sql import SparkSession

    if not isinstance(error, AnalysisException):
        return error
    field = "_desc" if hasattr(error, "_desc") else "desc"  # Spark 4 and Spark 3.5
    text = getattr(error, field, None) or ""
    if "checkpointLocation must be specified" in text:
        setattr(error, field, with_statement(text, of_stream=True))
    elif _NO_CATALOG.search(text):
        session = SparkSession._instantiatedSession
        if session is not None and session.conf.get(_CATALOG, None) is None:
            setattr(error, field, f"{text.rstrip()}\n{_ADD_CATALOG}")
    return error
