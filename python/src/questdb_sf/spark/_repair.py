"""Reads a stream's input again after a loss, and hands the rows to the JVM's repair."""

from __future__ import annotations

import json
import os
import re
import warnings
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any
from urllib.parse import unquote

from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.spark._failures import own_errors
from questdb_sf.spark._options import SinkOptions, _text
from questdb_sf.spark._session import connector, context_of

if TYPE_CHECKING:
    from pyspark.sql import DataFrame, DataFrameReader, SparkSession
    from pyspark.sql.types import StructType

_KAFKA_EARLIEST = -2
_SCHEME = r"^[^/]*/+"
"""Spark spells one file as both ``file:/a`` and ``file:///a``."""


class Repair:
    """Backfills the rows that a stream has reported as lost. ``questdb-sf manual losses`` has the steps.

    It covers the micro-batches from that of the alert to the last committed one. It is idempotent, and deletes no row.
    It needs the driver's process, so it does not work through Spark Connect.

    Example::

        repair = Repair(spark, checkpoint, f"{checkpoint}/questdb-sf/lost-2.json", options)
        repair.write(repair.read(spark.read.format("text"), repair.files()))

    :param spark: a session with the stream's time zone and settings
    :param checkpoint: the stream's ``checkpointLocation``
    :param alarm_file: the file that the warning names
    :param options: the options of the stream's sink
    :raises ~questdb_sf.errors.QuestDBSfError: if a file cannot be read, or the stream keeps state
    """

    def __init__(
        self,
        spark: SparkSession,
        checkpoint: str | os.PathLike[str],
        alarm_file: str | os.PathLike[str],
        options: SinkOptions | Mapping[str, Any],
    ) -> None:
        self._spark, self._checkpoint = spark, os.fspath(checkpoint)
        self._logged_times: dict[str, int] = {}
        self._logged_folders: set[str] = set()
        texts = {name: _text(value) for name, value in dict(options).items() if value is not None}
        create = connector(context_of(spark, "Repair"), "losses.repair.StreamRepair")
        with own_errors():
            self._java = create(
                spark._jsparkSession, self._checkpoint, os.fspath(alarm_file), texts
            )

    def kafka_options(self, source: int = 0) -> dict[str, str]:
        """Returns the options with which a batch read of Kafka gets the messages of those micro-batches.

        The checkpoint does not record the stream's ``kafka.isolation.level``, so give the reader that too.

        Example::

            reader = spark.read.format("kafka").options(**repair.kafka_options())
            rows = reader.option("kafka.bootstrap.servers", "kafka:9092").load()

        :param source: the position of the source among the alarm's offsets
        """
        start, end = self._offsets(source)
        if not end or not all(isinstance(partitions, dict) for partitions in end.values()):
            raise _other_source(source, "Kafka")
        if start is None:  # Spark has recorded where the stream began
            start = json.loads(self._spark.read.text(f"{self._log(source)}/0").tail(1)[0][0])
        first = {
            topic: {at: start.get(topic, {}).get(at, _KAFKA_EARLIEST) for at in partitions}
            for topic, partitions in end.items()
        }
        return {
            "assign": json.dumps({topic: [*map(int, end[topic])] for topic in end}),
            "startingOffsets": json.dumps(first),
            "endingOffsets": json.dumps(end),
        }

    def files(self, source: int = 0) -> list[str]:
        """Returns the files of those micro-batches, in the order in which the stream read them.

        Example::

            print(len(repair.files()), "files to read again")

        :param source: the position of the source among the alarm's offsets
        """
        start, end = self._offsets(source)
        if end is None:
            return []
        if "logOffset" not in end:
            raise _other_source(source, "files")
        log = self._spark.read.json(self._log(source), "batchId LONG, timestamp LONG, path STRING")
        folders = log.where(log.batchId <= end["logOffset"]).selectExpr(
            "regexp_replace(path, '[^/]*$', '')"
        )
        self._logged_folders |= {unquote(folder) for (folder,) in folders.distinct().collect()}
        log = log.where(
            log.batchId.between(start["logOffset"] + 1 if start else 0, end["logOffset"])
        )
        # A compacted log repeats the earlier entries.
        entries = sorted(set(log.collect()))
        self._logged_times |= {unquote(entry.path): entry.timestamp for entry in entries}
        return [unquote(entry.path) for entry in entries]

    def read(
        self, reader: DataFrameReader, files: list[str], base_path: str | None = None
    ) -> DataFrame:
        """Reads files with the columns of their folders, so that the rows of later files replace those of earlier ones.

        Example::

            rows = repair.read(spark.read.format("text"), repair.files())

        :param reader: has the format, the schema and the options of the stream's source
        :param files: the result of :meth:`files`
        :param base_path: the folder that the stream reads; by default the one above all folders like ``site=oslo``
        :raises ~questdb_sf.errors.QuestDBSfError: if the type of a folder's column is in doubt
        """
        if not files:
            return reader.load([])
        rows = self._scan(reader, files, os.fspath(base_path or _base(files)))
        times = {file: self._logged_times[file] for file in files if file in self._logged_times}
        # A copy from an archive has a new time too, so this is no reason to refuse.
        if changed := self._java.changedFiles(times):
            warnings.warn(
                f"{len(changed)} of the files were modified after the stream had found them, such as {changed[0]}. "
                "The repair writes what they hold now, so make sure that they have their old content. "
                "[REPAIR_MAY_DIFFER]",
                stacklevel=2,
            )
        return self._in_order(rows, files) if self._java.needsOrder() else rows

    def write(self, rows: DataFrame) -> None:
        """Backfills the missing rows. It is idempotent, and deletes nothing.

        Example::

            repair.write(repair.read(spark.read.format("text"), repair.files()))

        :param rows: all rows of those micro-batches, from all sources, after the stream's transformations
        :raises ~questdb_sf.errors.QuestDBSfError: if the repair could duplicate rows, or a write fails
        """
        with own_errors():
            doubts = self._java.write(rows._jdf)
        for doubt in doubts:
            warnings.warn(f"{doubt} [REPAIR_MAY_DIFFER]", stacklevel=2)

    def _scan(self, reader: DataFrameReader, files: list[str], base: str) -> DataFrame:
        """Gives the folders' columns the stream's types. From these files alone, ``site=007`` might become 7."""
        from pyspark.sql.types import StructType

        paths = [*map(_without_globs, files)]
        rows = reader.load(paths, basePath=base)
        levels = _levels(self._java.qualified(base), self._logged_folders)
        if not levels:
            return rows
        declared = _declared_schema(reader)
        schema = rows.schema.jsonValue()
        for field in schema["fields"]:
            is_declared = field["name"].lower() in map(str.lower, declared.names)
            if field["name"] in levels and not is_declared:
                glob, folders = levels[field["name"]]
                with own_errors():
                    field["type"] = json.loads(self._java.folderType(glob, sorted(folders)))
        if schema == rows.schema.jsonValue():
            return rows
        try:
            return reader.load(paths, schema=StructType.fromJson(schema))
        finally:
            if declared:  # the caller may use the reader for another source
                reader.schema(declared)

    def _in_order(self, rows: DataFrame, files: list[str]) -> DataFrame:
        """Sorts the rows of a scan into one task, where ``input_file_name()`` and ``_metadata`` still work."""
        from pyspark.sql import DataFrame
        from pyspark.sql import functions as sql

        names = json.dumps([re.sub(_SCHEME, "", file) for file in files])
        places = self._spark.range(1).select(
            sql.posexplode(sql.from_json(sql.lit(names), "ARRAY<STRING>")).alias(
                "_sf_place", "_sf_path"
            )
        )
        block = {
            "_sf_file": sql.input_file_name(),
            "_sf_start": sql.input_file_block_start(),
            "_sf_length": sql.input_file_block_length(),
        }
        own = block | {"_sf_row": sql.monotonically_increasing_id()}
        path = sql.regexp_replace(
            sql.expr("url_decode(replace(_sf_file, '+', '%2B'))"), _SCHEME, ""
        )
        ordered = (
            rows.withColumns(own)
            # A join by a column's name would hide _metadata.
            .join(sql.broadcast(places), path == sql.col("_sf_path"), "left")
            .repartition(1)
            .sortWithinPartitions("_sf_place", *own)
        )
        named = DataFrame(self._java.withInputFile(ordered._jdf, *block), rows.sparkSession)
        return named.drop(*places.columns, *own)

    def _offsets(self, source: int) -> Any:
        with own_errors():
            return json.loads(self._java.offsets(source))

    def _log(self, source: int) -> str:
        return f"{_without_globs(self._checkpoint.replace(os.sep, '/'))}/sources/{source}"


def _base(files: Iterable[str]) -> str:
    folders = [re.sub(r"(/[^/=]+=[^/]*)*/[^/]*$", "/", file, count=1) for file in files]
    shared = []
    for names in zip(*(folder.split("/")[:-1] for folder in set(folders)), strict=False):
        if len(set(names)) > 1:
            break
        shared.append(names[0])
    return "/".join(shared) + "/"


def _levels(base: str, folders: Iterable[str]) -> dict[str, tuple[str, set[str]]]:
    """For each column of the folders below ``base``: a glob for its folders, and their names."""
    base = base.rstrip("/") + "/"
    prefix = re.sub(_SCHEME, "", base)
    levels: dict[str, tuple[str, set[str]]] = {}
    for folder in folders:
        path = re.sub(_SCHEME, "", folder)
        if not path.startswith(prefix):
            continue
        for depth, name in enumerate(path.removeprefix(prefix).split("/")):
            column, _, value = name.partition("=")
            if value:
                glob = f"{_without_globs(base)}{depth * '*/'}{_without_globs(column)}=?*"
                levels.setdefault(unquote(column), (glob, set()))[1].add(name)
    return levels


def _declared_schema(reader: DataFrameReader) -> StructType:
    from pyspark.errors import AnalysisException
    from pyspark.sql.types import StructType

    try:
        return reader.load([]).schema
    except AnalysisException:  # the reader infers its schema from the files
        return StructType()


def _without_globs(path: str) -> str:
    return re.sub(r"([\\*?\[\]{}])", r"\\\1", path)


def _other_source(source: int, kind: str) -> ConfigError:
    return ConfigError(
        ErrorCode.CONFIG_INVALID_VALUE,
        f"source {source} of the stream does not read {kind}; give the position of one that does.",
    )
