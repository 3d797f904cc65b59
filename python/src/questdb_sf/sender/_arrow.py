"""Passes Arrow tables to the engine, which reads each column's buffers in place.

Arrow first casts any column whose layout the engine cannot read. No value becomes a Python object.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from questdb_sf.errors import DataError, ErrorCode
from questdb_sf.sender._jvm import Jvm, missing
from questdb_sf.sender._rows import find_duplicate

try:
    import pyarrow as pa
    import pyarrow.compute as pc
except ImportError as _error:
    raise missing("pyarrow", "arrow") from _error

from questdb_sf.sender._buffers import Buffers
from questdb_sf.sender._write_args import ColumnChoices, as_table

__all__ = ["ColumnChoices", "TablePlan", "as_table"]

# A batch is handed over in one call; a Java buffer holds less than 2 GiB.
_BATCH_ROWS = 1 << 20
_BATCH_BYTES = 1 << 30

_PER_SECOND = {"s": 1, "ms": 1_000, "us": 1_000_000, "ns": 1_000_000_000}
_INTEGER_TARGETS = ("BYTE", "SHORT", "INT", "LONG")

# Extension types whose values are those of their storage.
_EXTENSIONS = ("arrow.uuid", "arrow.json")

HandOver = Callable[[Any, Any], None]


class TablePlan:
    """How to transfer the columns of one schema. Refuses unsupported columns before anything is written."""

    def __init__(self, jvm: Jvm, table: str, schema: Any, choices: ColumnChoices) -> None:
        self._table = table
        buffers = Buffers(jvm, table)
        self._check_names(schema.names, choices)
        self._columns = [_Column(jvm, buffers, table, field, choices) for field in schema]
        if not any(column.hand_over for column in self._columns):
            raise DataError(ErrorCode.VALUE_INVALID, f"table '{table}': no column to write")

    def _check_names(self, names: list[str], choices: ColumnChoices) -> None:
        referenced = [
            *([choices.timestamp] if choices.timestamp is not None else []),
            *choices.types,
            *([] if isinstance(choices.symbols, str) else choices.symbols),
            *choices.zero_for_null,
        ]
        for name in referenced:
            if names.count(name) != 1:
                raise DataError(
                    ErrorCode.NAME_INVALID,
                    f"table '{self._table}': there is {'no' if name not in names else 'more than one'} column "
                    f"'{name}'; the columns are {', '.join(names)}",
                )
        duplicate = find_duplicate(names)
        if duplicate is not None:
            raise DataError(
                ErrorCode.NAME_INVALID,
                f"table '{self._table}': columns '{duplicate[0]}' and '{duplicate[1]}' are the same column given "
                "twice (QuestDB ignores case); rename one",
            )

    def batches(self, table: Any) -> Iterator[Any]:
        """The rows in pieces that can be handed over at once."""
        for batch in table.to_batches(max_chunksize=_BATCH_ROWS):
            if batch.num_rows:
                yield from self._split(batch)

    def _split(self, batch: Any) -> Iterator[Any]:
        if batch.num_rows > 1 and any(column.nbytes > _BATCH_BYTES for column in batch.columns):
            half = batch.num_rows // 2
            yield from self._split(batch.slice(0, half))
            yield from self._split(batch.slice(half))
        else:
            yield batch

    def hand_over(self, batch: Any, to: Any) -> list[Any]:
        """Passes all columns to a batch of the engine. Keep the returned arrays alive until it is written."""
        alive = []
        for column, array in zip(self._columns, batch.columns, strict=True):
            if column.hand_over is not None:
                alive.append(column.cast(array))
                column.hand_over(alive[-1], to)
        return alive


class _Column:
    """How to transfer one column: casts, then ``hand_over``, which is None for Arrow's null type."""

    def __init__(
        self, jvm: Jvm, buffers: Buffers, table: str, field: Any, choices: ColumnChoices
    ) -> None:
        self._jvm = jvm
        self._buffers = buffers
        self._field = field
        self._choices = choices
        self._label = f"table '{table}', column '{field.name}'"
        # The designated timestamp has no name on the wire.
        self._name: str | None = None if field.name == choices.timestamp else field.name
        self._requested = choices.types.get(field.name, "").upper().strip()
        self._casts: list[Callable[[Any], Any]] = []
        self.hand_over = self._plan(field.type)

    def cast(self, array: Any) -> Any:
        """Converts an array to a layout that the engine can read."""
        try:
            for step in self._casts:
                array = step(array)
        except pa.ArrowException as error:
            message = f"{self._label} of Arrow type {self._field.type}: {error}"
            raise DataError(ErrorCode.VALUE_INVALID, message) from error
        return array

    def _plan(self, arrow: Any) -> HandOver | None:
        designated = self._name is None
        if isinstance(arrow, pa.BaseExtensionType):
            if arrow.extension_name not in _EXTENSIONS:
                raise self._unsupported(
                    arrow,
                    f"the extension type {arrow.extension_name} is not supported; cast it, or pass its storage",
                )
            if arrow.extension_name == "arrow.uuid":
                self._requested = self._requested or "UUID"
            self._casts.append(lambda array: array.storage)
            arrow = arrow.storage_type
        if pa.types.is_null(arrow) and not designated:
            return None
        if pa.types.is_run_end_encoded(arrow):
            self._casts.append(pc.run_end_decode)
            arrow = arrow.value_type
        if designated:
            if not pa.types.is_timestamp(arrow) and not pa.types.is_date(arrow):
                raise self._unsupported(arrow, "it cannot be the designated timestamp")
            hand_over = self._time(arrow)
        else:
            hand_over = self._target(arrow)

        # In a CHAR column, zero already means null.
        if self._field.name in self._choices.zero_for_null and self._requested != "CHAR":
            self._casts.append(self._zero(arrow))
        return hand_over

    def _target(self, arrow: Any) -> HandOver:
        types = pa.types
        if types.is_dictionary(arrow):
            if _is_text(arrow.value_type):
                return self._dictionary(arrow)
            self._casts.append(lambda array: array.dictionary_decode())
            arrow = arrow.value_type
        if _is_text(arrow) or str(arrow) == "string_view":
            return self._text(arrow)
        if types.is_boolean(arrow):
            self._allow(arrow, "BOOLEAN")
            return self._bits()
        if types.is_integer(arrow):
            return self._integer(arrow)
        if types.is_floating(arrow):
            return self._floating(arrow)
        if types.is_timestamp(arrow) or types.is_date(arrow):
            return self._time(arrow)
        if types.is_decimal(arrow):
            return self._decimal(arrow)
        if types.is_binary(arrow) or types.is_large_binary(arrow) or str(arrow) == "binary_view":
            self._allow(arrow, "BINARY")
            if str(arrow) == "binary_view":
                self._casts.append(lambda array: array.cast(pa.large_binary()))
            return self._spans("BINARY")
        if types.is_fixed_size_binary(arrow):
            return self._fixed_binary(arrow)
        if _is_list(arrow):
            return self._list(arrow)
        if types.is_time(arrow) or types.is_duration(arrow):
            raise self._unsupported(arrow, "cast it, for example to int64")
        raise self._unsupported(arrow, "leave it out, or cast it")

    def _allow(self, arrow: Any, *targets: str) -> str:
        """Returns the requested type, which must be one of ``targets``; by default the first."""
        if self._requested and self._requested not in targets:
            raise self._unsupported(
                arrow,
                f"it cannot become {self._requested}, only {', '.join(dict.fromkeys(targets))}",
            )
        return self._requested or targets[0]

    def _unsupported(self, arrow: Any, why: str) -> DataError:
        return DataError(ErrorCode.TYPE_UNSUPPORTED, f"{self._label} of Arrow type {arrow}: {why}")

    def _zero(self, arrow: Any) -> Callable[[Any], Any]:
        if not (pa.types.is_boolean(arrow) or pa.types.is_integer(arrow)):
            raise self._unsupported(arrow, "zero_for_null is for booleans and integers")
        zero = pa.scalar(False if pa.types.is_boolean(arrow) else 0, arrow)
        return lambda array: pc.fill_null(array, zero)

    def _integer(self, arrow: Any) -> HandOver:
        width, signed = arrow.bit_width // 8, pa.types.is_signed_integer(arrow)
        default = "LONG" if width == 8 or (width == 4 and not signed) else "INT"
        target = self._allow(arrow, default, *_INTEGER_TARGETS, "CHAR", "IPV4")
        if signed and (width, target) in ((4, "INT"), (8, "LONG"), (1, "BYTE"), (2, "SHORT")):
            return self._fixed(target, width)
        return self._scaled(target, width, signed, 1)

    def _floating(self, arrow: Any) -> HandOver:
        wide = arrow.bit_width == 64
        targets = ("DOUBLE",) if wide else ("FLOAT", "DOUBLE")
        target = self._allow(arrow, *targets)
        wanted = pa.float64() if target == "DOUBLE" else pa.float32()
        if wanted != arrow:
            self._casts.append(lambda array: array.cast(wanted))
        return self._fixed(target, 8 if target == "DOUBLE" else 4)

    def _time(self, arrow: Any) -> HandOver:
        nanos = pa.types.is_timestamp(arrow) and arrow.unit == "ns"
        targets = ["TIMESTAMP_NS"] if nanos else ["TIMESTAMP", "TIMESTAMP_NS"]
        if self._name is not None and not nanos:
            targets.append("DATE")
        target = self._allow(arrow, *targets)
        per_second = {"DATE": 1_000, "TIMESTAMP": 1_000_000, "TIMESTAMP_NS": 1_000_000_000}[target]
        width = 4 if pa.types.is_date32(arrow) else 8
        if pa.types.is_date32(arrow):
            factor = 86_400 * per_second
        else:
            unit = 1_000 if pa.types.is_date64(arrow) else _PER_SECOND[arrow.unit]
            if unit > per_second:
                raise self._unsupported(arrow, f"{target} would lose digits; cast it")
            factor = per_second // unit
        wire = "TIMESTAMP_NANOS" if target == "TIMESTAMP_NS" else target
        if factor == 1:
            return self._fixed(wire, width)
        return self._scaled(wire, width, True, factor)

    def _decimal(self, arrow: Any) -> HandOver:
        bits = 64 if arrow.precision <= 18 else 128 if arrow.precision <= 38 else 256
        target = self._allow(arrow, f"DECIMAL{bits}", "DECIMAL64", "DECIMAL128", "DECIMAL256")
        if arrow.scale < 0:
            raise self._unsupported(arrow, "QuestDB has no negative scale; cast it")
        width, scale = arrow.bit_width // 8, arrow.scale
        wire = getattr(self._jvm.types, target)
        return lambda array, to: to.decimals(
            self._name, wire, *self._buffers.values(array, width), width, scale
        )

    def _fixed_binary(self, arrow: Any) -> HandOver:
        width = arrow.byte_width
        special = {16: ("UUID",), 32: ("LONG256",)}.get(width, ())
        target = self._allow(arrow, "BINARY", *special)
        if target == "BINARY":
            self._casts.append(lambda array: array.cast(pa.binary()))
            return self._spans("BINARY")
        if target == "LONG256":
            return self._fixed("LONG256", width)
        return lambda array, to: to.uuids(self._name, *self._buffers.values(array, width))

    def _text(self, arrow: Any) -> HandOver:
        default = "SYMBOL" if self._choices.symbol(self._field.name, False) else "VARCHAR"
        target = self._allow(arrow, default, "VARCHAR", "SYMBOL")
        if not _is_text(arrow):
            self._casts.append(lambda array: array.cast(pa.large_string()))
        return self._spans(target)

    def _dictionary(self, arrow: Any) -> HandOver:
        default = "SYMBOL" if self._choices.symbol(self._field.name, True) else "VARCHAR"
        target = self._allow(arrow, default, "VARCHAR", "SYMBOL")
        if target == "VARCHAR":
            self._casts.append(lambda array: array.dictionary_decode())
            return self._spans("VARCHAR")
        plain = self._spans("SYMBOL")
        width = arrow.index_type.bit_width // 8

        def hand_over(array: Any, to: Any) -> None:
            texts = array.dictionary
            if texts.null_count or texts.nbytes > _BATCH_BYTES:
                plain(array.dictionary_decode(), to)
                return
            validity, first, indexes = self._buffers.values(array.indices, width)
            dictionary = (*self._buffers.offsets(texts), texts.offset % 8, len(texts))
            to.symbols(self._name, validity, first, indexes, width, *dictionary)

        return hand_over

    def _list(self, arrow: Any) -> HandOver:
        self._allow(arrow, "DOUBLE[]")
        element = arrow.value_type
        if _is_list(element):
            raise self._unsupported(
                arrow,
                "write() supports one-dimensional arrays only; pass each array as a numpy array to row()",
            )
        if not pa.types.is_floating(element):
            raise self._unsupported(
                arrow, "QuestDB stores only arrays of doubles; cast it to list<double>"
            )
        wanted = pa.large_list(pa.float64())
        if pa.types.is_fixed_size_list(arrow) or element != pa.float64():
            self._casts.append(lambda array: array.cast(wanted))

        def hand_over(array: Any, to: Any) -> None:
            validity, first = self._buffers.validity(array)
            wide, offsets, begin, end = self._buffers.offset_range(array)
            elements = array.values
            start = (elements.offset + begin) // 8 * 8
            bits, numbers = elements.buffers()
            count = elements.offset + end - start
            base = start - elements.offset  # list offset of the first element handed over
            values = self._buffers.part(numbers, start * 8, count * 8)
            has_nulls = bits is not None and elements.null_count
            nulls = self._buffers.part(bits, start // 8, (count + 7) // 8) if has_nulls else None
            to.lists(self._name, validity, first, offsets, wide, base, values, nulls, 0)

        return hand_over

    def _fixed(self, target: str, width: int) -> HandOver:
        wire = getattr(self._jvm.types, target)
        return lambda array, to: to.fixed(self._name, wire, *self._buffers.values(array, width))

    def _scaled(self, target: str, width: int, signed: bool, factor: int) -> HandOver:
        wire = getattr(self._jvm.types, target)
        return lambda array, to: to.integers(
            self._name, wire, *self._buffers.values(array, width), width, signed, factor
        )

    def _bits(self) -> HandOver:
        def hand_over(array: Any, to: Any) -> None:
            validity, first = self._buffers.validity(array)
            start = array.offset // 8
            bits = self._buffers.part(array.buffers()[1], start, (first + len(array) + 7) // 8)
            to.bits(self._name, validity, first, bits)

        return hand_over

    def _spans(self, target: str) -> HandOver:
        wire = getattr(self._jvm.types, target)
        return lambda array, to: to.spans(
            self._name, wire, *self._buffers.validity(array), *self._buffers.offsets(array)
        )


def _is_text(arrow: Any) -> bool:
    return bool(pa.types.is_string(arrow) or pa.types.is_large_string(arrow))


def _is_list(arrow: Any) -> bool:
    types = pa.types
    return bool(
        types.is_list(arrow) or types.is_large_list(arrow) or types.is_fixed_size_list(arrow)
    )
