"""Previews a write: which column becomes which type."""

from __future__ import annotations

import html
import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal

from questdb_sf._text.output import aligned, html_rows
from questdb_sf.spark._failures import failure
from questdb_sf.spark._options import SinkOptions
from questdb_sf.spark._session import connector, context_of

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


@dataclass(frozen=True)
class PlannedColumn:
    """A column that is written.

    :param name: its name in QuestDB
    :param spark_type: its type in the DataFrame
    :param questdb_type: its type in the table
    """

    name: str
    spark_type: str
    questdb_type: str
    designated: bool
    """Whether it is the designated timestamp."""


@dataclass(frozen=True)
class WritePlan:
    """The result of :func:`plan`. It displays as a table when printed or shown in a notebook.

    :param target: describes the table, or the column that names it
    """

    target: str
    table: Literal["there", "missing", "unknown"]
    """Whether the table exists; unknown if no server was reached, or if rows name their tables."""
    note: str
    """The server that was asked, or why none was."""
    create: str | None
    """The statement that would create the table; ``None`` if the write would be refused, or need not create it."""
    columns: tuple[PlannedColumn, ...]
    """In the order of the rows, and of a created table."""
    skipped: tuple[str, ...]
    """Columns that are not written, with their types (``unsupported=skip``)."""
    warnings: tuple[str, ...] = ()
    """What the write would warn of, such as rows that get the server's time."""

    @property
    def summary(self) -> str:
        """One line: where the rows go, and whether the table exists."""
        found = {
            "there": f"exists on {self.note}",
            "missing": f"is missing on {self.note}, and would be "
            + ("created" if self.create else "refused: set create_table"),
            "unknown": f"was not checked: {self.note}",
        }[self.table]
        skipped = f"; not written: {', '.join(self.skipped)}" if self.skipped else ""
        return f"{self.target} {found}{skipped}"

    def _rows(self) -> list[tuple[str, str, str]]:
        return [
            (c.name, c.spark_type, c.questdb_type + (" (designated)" if c.designated else ""))
            for c in self.columns
        ]

    def __str__(self) -> str:
        lines = aligned([("column", "Spark", "QuestDB"), *self._rows()])
        create = [self.create] if self.create else []
        return "\n".join([self.summary, *lines, *create, *self.warnings])

    def _repr_html_(self) -> str:
        return (
            f"<table><caption>{html.escape(self.summary)}</caption><thead><tr><th>column</th><th>Spark</th>"
            f"<th>QuestDB</th></tr></thead><tbody>{html_rows(self._rows())}</tbody></table>"
            + "".join(f"<p>{html.escape(warning)}</p>" for warning in self.warnings)
        )


def plan(frame: DataFrame, options: SinkOptions | Mapping[str, Any]) -> WritePlan:
    """Shows which column becomes which type, checked against the live table if it exists. Changes nothing.

    It runs the checks of a write's start, and takes a stream with ``update_keys`` to be in update mode.
    It asks one server, for at most 5 seconds. It needs the driver's process, so it does not work through Spark
    Connect.

    Example::

        print(plan(trips, {"addr": "localhost:9000", "table": "trips", "timestamp": "ts"}))

    :param frame: the DataFrame to write
    :param options: the options of the write
    :raises ~questdb_sf.errors.QuestDBSfError: the error that the write would raise, as for conflicting options or a
        type that does not fit
    """
    context = context_of(frame.sparkSession, "plan")
    chosen = options if isinstance(options, SinkOptions) else SinkOptions.of(options)
    preview = connector(context, "write.start.WritePreview")
    try:
        text = preview.jsonOf(frame._jdf.schema(), chosen.to_options(), frame.isStreaming)
    except Exception as error:
        found = failure(error)
        if found is None:
            raise
        raise found from None
    raw = json.loads(text)
    return WritePlan(
        target=raw["target"],
        table=raw["table"],
        note=raw["note"],
        create=raw["create"],
        columns=tuple(
            PlannedColumn(name, one["spark"], one["questdb"], one["designated"] is not None)
            for name, one in raw["columns"].items()
        ),
        skipped=tuple(raw["skipped"]),
        warnings=tuple(raw["warnings"]),
    )
