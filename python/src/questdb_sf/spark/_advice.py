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
    "This session has no catalog named questdb. If you mean a table of QuestDB, put in your own addr and run: "
    f'spark.conf.set("{_CATALOG}", "org.questdbsf.spark.QuestDbCatalog"); '
    f'spark.conf.set("{_CATALOG}.addr", addr)'
)


def with_statement(refusal: str) -> str:
    """Adds the other problems and the corrected statement to the refusal of this thread's save mode."""
    from py4j.java_gateway import JavaPackage
    from pyspark import SparkContext

    write = SparkContext._jvm.org.questdbsf.spark.correction.UnplannedWrite
    if isinstance(write, JavaPackage):  # the jar is of an earlier release
        return refusal
    return str(write.corrected(refusal))


def with_catalog_advice(error: Any) -> Any:
    """Adds a line to PySpark's exception for ``questdb.TABLE`` in a session without that catalog."""
    from pyspark.errors import AnalysisException
    from pyspark.sql import SparkSession

    field = "_desc" if hasattr(error, "_desc") else "desc"  # Spark 4 and Spark 3.5
    text = getattr(error, field, "")
    if isinstance(error, AnalysisException) and _NO_CATALOG.search(text):
        session = SparkSession._instantiatedSession
        if session is not None and session.conf.get(_CATALOG, None) is None:
            setattr(error, field, f"{text.rstrip()}\n{_ADD_CATALOG}")
    return error
