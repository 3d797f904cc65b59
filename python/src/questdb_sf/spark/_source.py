"""Reads messages from Kafka or files, with the options that keep Spark from skipping or repeating any."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.spark._files import check_files

if TYPE_CHECKING:
    from pyspark.sql import DataFrame, SparkSession
    from pyspark.sql.streaming import StreamingQuery

    from questdb_sf.spark._repair import Repair

_CHECK_SECONDS = 60


class MessageSource:
    """A Kafka topic, or a folder of files with one message in each line. Each message is the column ``value``.

    It reads Kafka from the earliest offset, and only committed messages. It reads files of any age.
    ``questdb-sf manual sources`` explains these settings, and ``first_job.py`` is a complete example.

    Example::

        source = MessageSource(spark, files="incoming")
        query = source.read().writeStream.format("questdb-sf").options(**source.with_keys(options)).start()

    :param spark: the session
    :param brokers: Kafka's address; give either this and ``topic``, or ``files``
    :param topic: the Kafka topic
    :param files: the folder
    :param options: further options of Spark's reader, which take precedence
    :raises ~questdb_sf.errors.ConfigError: unless exactly one source is named
    """

    def __init__(
        self,
        spark: SparkSession,
        brokers: str | None = None,
        topic: str | None = None,
        files: str | os.PathLike[str] | None = None,
        options: Mapping[str, Any] | None = None,
    ) -> None:
        if bool(brokers) == bool(files) or (brokers and not topic):
            raise ConfigError(
                ErrorCode.CONFIG_INVALID_VALUE,
                "MessageSource takes either brokers and a topic, or files",
            )
        self._spark, self._topic = spark, topic
        self._files = os.fspath(files) if files else None
        kafka = {"kafka.bootstrap.servers": brokers, "kafka.isolation.level": "read_committed"}
        defaults = {"maxFileAge": "36500d"} if files else kafka
        self._options: dict[str, Any] = {**defaults, **(options or {})}

    def with_keys(self, options: Mapping[str, Any]) -> dict[str, Any]:
        """Returns the options of a write, with the defaults that store each message once.

        For Kafka, the topic, partition and offset are the deduplication keys. A line of a file has no key, so files
        get ``exactly_once``. Options that have ``dedup_keys`` or ``exactly_once`` stay as they are.

        Example::

            options = source.with_keys({"table": "rides", "json_column": "value", "json_schema": schema})

        :param options: the other options of the write
        """
        if "dedup_keys" in options or "exactly_once" in options:
            return dict(options)
        if self._files:
            return {**options, "exactly_once": "on"}
        symbols = options.get("symbols") or []
        names = [symbols] if isinstance(symbols, str) else symbols
        keys = {"dedup_keys": "topic,partition,offset"}
        return {**options, **keys, "symbols": ",".join([*names, "topic"])}

    def read(self, repair: Repair | None = None) -> DataFrame:
        """Returns the stream of messages. Those of Kafka also have the columns ``topic``, ``partition`` and ``offset``.

        Example::

            repair.write(source.read(repair))

        :param repair: returns the messages that this repair needs instead, as a batch
        """
        if self._files and repair:
            reader = self._spark.read.format("text").options(**self._options)
            return repair.read(reader, repair.files())
        if self._files:
            return self._spark.readStream.options(**self._options).text(self._files)
        if repair:
            reader = self._spark.read.format("kafka").options(**self._options)
            messages = reader.options(**repair.kafka_options()).load()
        else:
            stream = self._spark.readStream.format("kafka").option("subscribe", self._topic)
            messages = stream.option("startingOffsets", "earliest").options(**self._options).load()
        return messages.select("value", "topic", "partition", "offset")

    def await_termination(self, query: StreamingQuery, checkpoint: str | os.PathLike[str]) -> None:
        """Waits until the stream ends, and raises its error. For files, runs :func:`check_files` each minute and last.

        Example::

            source.await_termination(query, "checkpoints/rides")

        :param query: the stream that reads this source
        :param checkpoint: the stream's ``checkpointLocation``
        :raises ~questdb_sf.errors.DeliveryError: ``ROWS_NOT_VISIBLE`` if Spark has skipped a file
        """
        recursive = any(
            name.lower() == "recursivefilelookup" and str(value).lower() == "true"
            for name, value in self._options.items()
        )
        ended = False
        while not ended:
            ended = bool(query.awaitTermination(_CHECK_SECONDS))
            if self._files:
                check_files(self._spark, self._files, checkpoint, recursive=recursive)
