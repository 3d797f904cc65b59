"""The sink's parser of JSON as a step on a DataFrame. The JVM's ``ParserCatalog`` explains the call."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from questdb_sf.errors import ConfigError, ErrorCode, QuestDBSfError
from questdb_sf.spark._failures import failure
from questdb_sf.spark._options import SinkOptions, as_texts
from questdb_sf.spark._session import connect_lacks_jar, connector, context_of, is_connect

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

_CATALOG = "questdb_sf_functions"
_CATALOG_CLASS = "org.questdbsf.spark.json.frame.ParserCatalog"


def parse_messages(frame: DataFrame, options: SinkOptions | Mapping[str, Any]) -> DataFrame:
    """Parses a column of JSON by the sink's rules, in a batch or a stream. Also works through Spark Connect.

    The fields of ``json_schema`` replace the column that ``json_column`` names, followed by ``sf_error`` and
    ``sf_message``. Both are null in a row that the sink would store. A bad message gives one row with its reason,
    the message itself, and null fields. A null or blank message gives no row.

    No server is asked, so name in ``column_types`` each type of an existing table that is not the default.

    Example::

        parsed = parse_messages(messages, {"json_column": "value", "json_schema": "fare DOUBLE"})
        valid = parsed.where("sf_error IS NULL")

    :param frame: the messages, and any other columns, which are kept
    :param options: the sink's options, of which only ``json_column`` and ``json_schema`` are required
    :raises ~questdb_sf.errors.QuestDBSfError: if the options do not fit each other or the frame
    """
    spark, texts = frame.sparkSession, as_texts(options)
    try:
        if is_connect(spark):
            return _through_connect(frame, texts)
        parser = connector(context_of(spark, "parse_messages"), "parse.SfJson")
        return type(frame)(parser.parseMessages(frame._jdf, texts), spark)
    except QuestDBSfError:
        raise
    except Exception as error:
        if (found := failure(error)) is not None:
            raise found from None
        if re.search(f"(?i)cannot find.*{_CATALOG_CLASS}", str(error)):
            raise connect_lacks_jar() from error
        raise


def _through_connect(frame: Any, options: dict[str, str]) -> DataFrame:
    """Builds the same call as ``SfJson``, which a client cannot reach."""
    from pyspark.sql.connect import functions as sf

    wanted = {name.lower(): text for name, text in options.items()}.get("json_column")
    if wanted is None:
        raise ConfigError(
            ErrorCode.CONFIG_MISSING, "json_column is not set; set it to the column of messages."
        )
    names = frame.columns
    columns = [sf.col("`" + name.replace("`", "``") + "`") for name in names]
    carrier = sf.struct(sf.lit(0).alias("options", metadata=options))
    rows = sf.inline(sf.call_function(f"{_CATALOG}.parse_messages", sf.struct(*columns), carrier))
    # The server refuses a name that the frame lacks.
    at = next((i for i, name in enumerate(names) if name.lower() == wanted.strip().lower()), 0)
    frame.sparkSession.conf.set(f"spark.sql.catalog.{_CATALOG}", _CATALOG_CLASS)
    parsed: DataFrame = frame.select(*columns[:at], rows, *columns[at + 1 :])
    _ = parsed.schema  # raises now instead of at the first action
    return parsed
