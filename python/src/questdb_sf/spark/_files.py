"""Notices the files that a stream skips without a word."""

from __future__ import annotations

import os
import warnings
from typing import TYPE_CHECKING

from questdb_sf.spark._failures import own_errors
from questdb_sf.spark._session import connector, context_of, is_connect

if TYPE_CHECKING:
    from pyspark.sql import SparkSession


def check_files(
    spark: SparkSession,
    path: str | os.PathLike[str],
    checkpoint: str | os.PathLike[str],
    *,
    recursive: bool = False,
    source: int = 0,
) -> None:
    """Raises if a stream has skipped a file, or may have skipped a part of one. The stream may be running.

    Spark misses a file that is replaced or appended to, and one in a subfolder. This compares the files' names and
    modification times with those in the checkpoint. It does not report files that are older than the source's
    ``maxFileAge``. Through Spark Connect, it only warns that it cannot check.

    Example::

        check_files(spark, "incoming", "checkpoints/trips")

    :param spark: a session that can read the checkpoint and the files
    :param path: the folder or the glob that the stream reads
    :param checkpoint: the stream's ``checkpointLocation``
    :param recursive: whether the source has ``recursiveFileLookup``
    :param source: the position of the source among those of the stream
    :raises ~questdb_sf.errors.DeliveryError: ``ROWS_NOT_VISIBLE`` with the files and the fix
    """
    if is_connect(spark):
        warnings.warn(
            "check_files cannot read a checkpoint through Spark Connect, so a skipped file goes unnoticed. "
            "Call it in the process that runs the driver. [FILES_NOT_CHECKED]",
            stacklevel=2,
        )
        return
    skipped = connector(context_of(spark, "check_files"), "losses.repair.SkippedFiles")
    with own_errors():
        skipped.check(
            spark._jsparkSession, os.fspath(path), os.fspath(checkpoint), source, recursive
        )
