"""Describes a table to the engine, which creates it as it does for the sink, and checks column names."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Literal

from questdb_sf.errors import ConfigError, DataError, ErrorCode
from questdb_sf.sender._jvm import Jvm
from questdb_sf.sender._rows import check_columns

PartitionBy = Literal[
    "5 MINUTES",
    "10 MINUTES",
    "15 MINUTES",
    "20 MINUTES",
    "30 MINUTES",
    "HOUR",
    "DAY",
    "WEEK",
    "MONTH",
    "YEAR",
]


@dataclass(frozen=True)
class TableOptions:
    """The sink's options of the same names."""

    dedup_keys: Collection[str]
    partition_by: str | None
    ttl: str | None
    require_dedup: bool

    def __post_init__(self) -> None:
        keys = self.dedup_keys
        # A text is a collection too: of its characters.
        is_list = isinstance(keys, Collection) and not isinstance(keys, str)
        if not is_list or not all(isinstance(key, str) for key in keys):
            raise _invalid("dedup_keys", keys, "a list of column names")
        # A copy, since a request is compared with the last one.
        object.__setattr__(self, "dedup_keys", tuple(keys))
        if not isinstance(self.partition_by, str | None):
            raise _invalid("partition_by", self.partition_by, "HOUR, DAY, WEEK, MONTH or YEAR")
        if not isinstance(self.ttl, str | None):
            raise _invalid("ttl", self.ttl, "a number and a unit, such as '30 DAYS'")
        if not isinstance(self.require_dedup, bool):
            raise _invalid("require_dedup", self.require_dedup, "True or False")

    def check_write(self, create_table: bool, timestamp: str | None) -> None:
        """Refuses options that would have no effect on a write."""
        if not isinstance(create_table, bool):
            raise _invalid("create_table", create_table, "True or False")
        given = [name for name, value in vars(self).items() if value]
        if given and not create_table:
            raise ConfigError(
                ErrorCode.CONFIG_CONFLICT,
                f"write(): pass create_table=True, or leave out {', '.join(given)}",
            )
        if self.dedup_keys and timestamp is None:
            raise ConfigError(
                ErrorCode.CONFIG_CONFLICT,
                "write(): dedup_keys needs a timestamp column, because a row that is sent again gets a different "
                "timestamp from the server",
            )

    def renamed(self, names: Mapping[str, str]) -> TableOptions:
        """The same options for columns with new names."""
        return replace(self, dedup_keys=[names.get(key, key) for key in self.dedup_keys])


@dataclass(frozen=True)
class NewTable:
    """A table to create. Without ``timestamp``, its designated timestamp gets the server's name for it."""

    table: str
    columns: tuple[tuple[str, str], ...]
    timestamp: str | None
    options: TableOptions

    @staticmethod
    def of(table: str, columns: Any, timestamp: Any, options: TableOptions) -> NewTable:
        """Checks the arguments of ``Sender.create_table``."""
        if not isinstance(columns, Mapping) or not all(
            isinstance(one, str) for one in columns.values()
        ):
            raise _invalid("columns", columns, "a dict of QuestDB types by column name")
        if not isinstance(timestamp, str):
            raise _invalid("timestamp", timestamp, "a name for the designated timestamp")
        every = columns if timestamp in columns else {timestamp: "TIMESTAMP", **columns}
        check_columns(table, {}, every)
        return NewTable(table, tuple(every.items()), timestamp, options)

    @property
    def names(self) -> list[str]:
        """The names of the columns."""
        return [name for name, _ in self.columns]

    def builder(self, jvm: Jvm) -> Any:
        """The engine's description of the table."""
        spec = jvm.table_spec.builder(self.table)
        for name, text in self.columns:
            label = f"table '{self.table}', column '{name}'"
            jvm.conversion(text, None, label)  # refuses the same types as write()
            parsed = jvm.column_type.parse(text, label)
            if name != self.timestamp:
                spec.column(name, parsed.type(), parsed.ddl())
            elif str(parsed.ddl()) in ("TIMESTAMP", "TIMESTAMP_NS"):
                spec.designated(name, parsed.type())
            else:
                raise DataError(
                    ErrorCode.TYPE_UNSUPPORTED,
                    f"{label}: a designated timestamp is TIMESTAMP or TIMESTAMP_NS, not {text}",
                )
        if self.timestamp is None:
            spec.designated("timestamp", jvm.types.TIMESTAMP)
        options = self.options
        if options.partition_by is not None:
            spec.partitionBy(options.partition_by)
        keys = jvm.list(list(options.dedup_keys))
        return spec.ttl(options.ttl).dedupKeys(keys).requireDedup(options.require_dedup)


class ColumnNames:
    """QuestDB's rules for column names."""

    def __init__(self, jvm: Jvm, max_bytes: int) -> None:
        self._rules = jvm.names
        self._max_bytes = max_bytes

    def changes(self, names: Iterable[str], column_names: str) -> dict[str, str]:
        """The new name of each column that the argument ``column_names`` renames."""
        if column_names == "error":
            return {}
        if column_names != "clean":
            raise _invalid("column_names", column_names, "'error' or 'clean'")
        cleaned = {name: str(self._rules.cleanColumn(name, self._max_bytes)) for name in names}
        return {name: new for name, new in cleaned.items() if new != name}

    def check(self, table: str, names: Iterable[str], *, in_write: bool = False) -> None:
        """Refuses invalid names, all in one error."""
        found = ((name, self._rules.columnFault(name, self._max_bytes)) for name in names)
        faults = [f"column name '{name}' {why.get()}" for name, why in found if why.isPresent()]
        if faults:
            remedy = "rename it" if len(faults) == 1 else "rename them"
            if in_write:
                remedy += ", or pass column_names='clean'"
            raise DataError(
                ErrorCode.NAME_INVALID,
                f"table '{table}': {'; '.join(faults)}; {remedy}",
                0 if in_write else None,
            )


def _invalid(argument: str, given: Any, wanted: str) -> ConfigError:
    return ConfigError(
        ErrorCode.CONFIG_INVALID_VALUE,
        f"{argument} is {given!r} of type {type(given).__name__}; pass {wanted}",
    )
