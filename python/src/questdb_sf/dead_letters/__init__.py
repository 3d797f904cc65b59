"""Lists, shows and replays dead letters: the rows and frames in ``dead_letter_dir`` or ``sf_dir/.rejected``.

A ``rows-….jsonl`` file holds rows that could not be encoded, one per line. A ``….qwp`` file holds a refused frame,
with the server's message in ``….txt``. The engine replays both, and judges each value
against the live table. Sent files are renamed to ``….replayed``; unsent rows and frames stay.
``.sent`` records what was sent.
Local directories and ``file:``, ``s3:`` and ``s3a:`` URIs work;
for others the error names the command that fetches the files.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
from collections.abc import Collection, Iterator, Mapping
from typing import Any, Literal

from questdb_sf._text import times
from questdb_sf.dead_letters import _options, _replay
from questdb_sf.dead_letters._index import indexed
from questdb_sf.dead_letters._letter import (
    FRAME,
    REPLAYED,
    ROWS,
    DeadLetter,
    Replay,
    decoded,
    lines,
)

__all__ = ["FRAME", "REPLAYED", "ROWS", "DeadLetter", "Replay", "find", "replay", "show"]


def find(directory: str | os.PathLike[str]) -> list[DeadLetter]:
    """Returns the dead letters in a directory, oldest first.

    Example::

        print(len(find("dlq/trips")), "files")

    :param directory: a ``dead_letter_dir``, or an ``sf_dir`` that contains ``.rejected``; a path or a URI
    :raises ~questdb_sf.slots.SlotUnreadable: if the directory cannot be read
    :raises ~questdb_sf.errors.DataError: if a file is not a valid dead letter
    """
    with indexed(directory) as letters:
        return list(letters)


def show(letter: DeadLetter) -> Iterator[dict[str, Any]]:
    """Yields one dict per row, with ``table``, ``reason`` and ``row``. Times are ISO text.

    Rows that could not be encoded have further keys; their ``table`` is None if the line names none.

    Example::

        for letter in find("dlq/trips"):
            for record in show(letter):
                print(record["reason"], record["row"])

    :param letter: a result of :func:`find`
    :raises ~questdb_sf.errors.DataError: if the file is not a valid dead letter
    """
    if letter.kind == ROWS:
        yield from (line for _, line in lines(letter.file))
        return
    for table in decoded(letter.file).to_json()["tables"]:
        for row in times.readable(table):
            yield {"table": table["table"], "reason": letter.reason, "row": row}


def replay(
    directory: str | os.PathLike[str],
    server: str,
    *,
    table: str | None = None,
    timestamp: str | None = None,
    table_column: str | None = None,
    timestamp_unit: str | None = None,
    time_precision: Literal["exact", "truncate"] = "exact",
    options: Mapping[str, str | Collection[str]] | None = None,
    replace: bool = False,
) -> list[Replay]:
    """Sends the dead letters in a directory to a server, oldest first. Returns the outcome for each file.

    A letter that was sent before is skipped. If this process is killed, the next replay repeats only what was on its
    way: up to 5,000 rows, or about 4 MB of frames.

    Example::

        for outcome in replay("dlq/trips", "localhost:9000"):
            print(outcome)

    :param directory: as for :func:`find`, with the same errors
    :param server: ``host:port``, a connect string, or ``-`` for the one in ``QDB_CLIENT_CONF``. With
        ``record_types=off`` in it, recorded lengths and dates apply to no letter
    :param table: the table of rows whose line names none
    :param timestamp: the write's option ``timestamp``, for lines that do not record it
    :param table_column: the write's option ``table_column``, likewise
    :param timestamp_unit: ``s``, ``ms``, ``us`` or ``ns``: the unit of integers that go to a column of times
    :param time_precision: ``truncate`` cuts the digits of a time in a ``.jsonl`` file that its column cannot hold
    :param options: corrected options of the sink for the rows in ``.jsonl`` files, such as
        ``{"json_nulls": "ground"}``. They add to those of the write
    :param replace: whether a record replaces a different stored row with the same deduplication keys. By default it
        stays in the queue, because the stored row may be newer
    :raises ~questdb_sf.errors.ConfigError: if a replay does not take one of the options
    :raises ~questdb_sf.errors.DeliveryError: if the server cannot be used; nothing was sent
    :raises ~questdb_sf.errors.SetupError: if Java or the jar is missing
    :raises ~questdb_sf.errors.StorageError: if another process is replaying the directory
    """
    flags = {
        "table": table,
        "timestamp": timestamp,
        "table_column": table_column,
        "timestamp_unit": timestamp_unit,
        "time_precision": time_precision,
    }
    given = _options.added(flags, options or {})
    outcomes = _replay.outcomes(directory, server, {**given, "replace": replace})
    with contextlib.closing(outcomes):
        return [dataclasses.replace(counts, left=list(left)) for counts, left in outcomes]
