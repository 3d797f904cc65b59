"""Passes Arrow tables to the engine, which reads each column's buffers in place.

Arrow first casts, without loss, any column whose layout the engine cannot read. No value becomes a Python object. If a
column is to have another type than its layout has, the engine converts it, and judges each value.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from questdb_sf.errors import DataError, ErrorCode
from questdb_sf.sender._jvm import Jvm
from questdb_sf.sender._packages import missing
from questdb_sf.sender._rows import find_duplicate

try:
    import pyarrow as pa
    import pyarrow.compute as pc
except ImportError as _error:
    raise missing("pyarrow") from _error

from questdb_sf.sender._buffers import Buffers
from questdb_sf.sender._ipv4 import Ipv4Texts
from questdb_sf.sender._write_args import ColumnChoices, as_table

__all__ = ["ColumnChoices", "TablePlan", "as_table"]

# A batch is handed over in one call; a Java buffer holds less than 2 GiB.
_BATCH_ROWS = 1 << 20
_BATCH_BYTES = 1 << 30

_PER_SECOND = {"s": 1, "ms": 1_000, "us": 1_000_000, "ns": 1_000_000_000}
_SIGNED = {1: "BYTE", 2: "SHORT", 4: "INT", 8: "LONG"}
_DIGITS = {"DECIMAL64": 18, "DECIMAL128": 38, "DECIMAL256": 76}
_FINER_THAN_MICROS = r"[.,]\d{6}0*[1-9]"

# Extension types whose values are those of their storage.
_EXTENSIONS = ("arrow.uuid", "arrow.json", Ipv4Texts.NAME)

HandOver = Callable[[Any, Any], None]


class TablePlan:
    """How to transfer the columns of one schema. Refuses unsupported columns before anything is written."""

    def __init__(self, jvm: Jvm, table: str, data: Any, choices: ColumnChoices) -> None:
        self._table = table
        buffers = Buffers(jvm, table)
        self._check_names(data.schema.names, choices)
        self._columns = [
            _Column(jvm, buffers, table, field, values, choices)
            for field, values in zip(data.schema, data.columns, strict=True)
        ]
        if not any(column.hand_over for column in self._columns):
            raise DataError(ErrorCode.VALUE_INVALID, f"table '{table}': no column to write")
        named = list(zip(data.schema.names, self._columns, strict=True))
        self.types = {name: column.sql_type for name, column in named if column.sql_type}
        """The type that each column gets in a new table."""
        self.sent_names = [n for n, column in named if column.hand_over and n != choices.timestamp]
        """The names that go on the wire."""
        self.dates = ["" if n == choices.timestamp else n for n, c in named if c.has_dates]
        """The columns of dates whose type the caller has not chosen. The timestamp's name is empty."""

    def _check_names(self, names: list[str], choices: ColumnChoices) -> None:
        referenced = [
            *([choices.timestamp] if choices.timestamp is not None else []),
            *choices.types,
            *([] if isinstance(choices.symbols, str) else choices.symbols),
            *choices.zero_for_null,
            *choices.units_by_column,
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
        for column, name, array in zip(
            self._columns, batch.schema.names, batch.columns, strict=True
        ):
            if column.hand_over is None:
                to.nulls(name)
            else:
                alive.append(column.cast(array))
                column.hand_over(alive[-1], to)
                if column.conversion is not None:
                    to.convert(column.conversion)
        return alive


class _Column:
    """How to transfer one column: casts, ``hand_over`` (None for Arrow's null type), then any ``conversion``."""

    def __init__(
        self,
        jvm: Jvm,
        buffers: Buffers,
        table: str,
        field: Any,
        values: Any,
        choices: ColumnChoices,
    ) -> None:
        self._jvm = jvm
        self._buffers = buffers
        self._field = field
        self._values = values
        self._choices = choices
        self._label = f"table '{table}', column '{field.name}'"
        # The designated timestamp has no name on the wire.
        self._name: str | None = None if field.name == choices.timestamp else field.name
        self._requested = choices.types.get(field.name, "").upper().strip()
        self._casts: list[Callable[[Any], Any]] = []
        self._unit = choices.unit(field.name)
        self.conversion: Any = None
        self.has_dates = pa.types.is_date(field.type) and not self._requested
        self.sql_type = self._requested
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
            if arrow.extension_name == Ipv4Texts.NAME and not self._wants_symbols(False):
                self._requested = self._requested or "IPV4"
            self._casts.append(lambda array: array.storage)
            arrow = arrow.storage_type
        if pa.types.is_null(arrow) and not designated:
            if self._field.name not in self._choices.zero_for_null:
                return None
            arrow = pa.bool_()  # false converts to the zero of any number
            self._casts.append(lambda array: array.cast(pa.bool_()))
        if pa.types.is_run_end_encoded(arrow):
            self._casts.append(pc.run_end_decode)
            arrow = arrow.value_type
        if pa.types.is_dictionary(arrow) and not (
            _is_text(arrow.value_type) and not designated and self._wants_symbols(True)
        ):
            self._casts.append(_decode)
            arrow = arrow.value_type
        if designated or self._field.name in self._choices.units_by_column:
            self._requested = self._requested or self._time_type(arrow)
        if designated and self._requested not in ("TIMESTAMP", "TIMESTAMP_NS"):
            raise self._unsupported(
                arrow, f"a designated timestamp is TIMESTAMP or TIMESTAMP_NS, not {self._requested}"
            )
        hand_over = self._target(arrow)

        # In a CHAR column, zero already means null.
        if self._field.name in self._choices.zero_for_null and self._requested != "CHAR":
            self._casts.append(self._zero(arrow))
        return hand_over

    def _time_type(self, arrow: Any) -> str:
        """The type that keeps all digits of a column of times."""
        if _is_text(arrow):
            texts = (self.cast(chunk).cast(pa.large_string()) for chunk in self._values.chunks)
            nanos = any(pc.match_substring_regex(t, _FINER_THAN_MICROS).true_count for t in texts)
        elif pa.types.is_integer(arrow):
            nanos = self._unit == "ns"
        elif pa.types.is_timestamp(arrow) or pa.types.is_date(arrow):
            nanos = getattr(arrow, "unit", None) == "ns"
        else:
            role = "be the designated timestamp" if self._name is None else "have a timestamp_unit"
            raise self._unsupported(
                arrow, f"only timestamps, ISO 8601 texts and integers can {role}"
            )
        return "TIMESTAMP_NS" if nanos else "TIMESTAMP"

    def _target(self, arrow: Any) -> HandOver:
        types = pa.types
        if types.is_dictionary(arrow):
            return self._dictionary(arrow)
        if _is_text(arrow):
            return self._text(arrow)
        if types.is_boolean(arrow):
            self._as("BOOLEAN")
            return self._bits()
        if types.is_integer(arrow):
            return self._integer(arrow)
        if types.is_floating(arrow):
            return self._floating(arrow)
        if types.is_timestamp(arrow) or types.is_date(arrow):
            return self._time(arrow)
        if types.is_decimal(arrow):
            return self._decimal(arrow)
        if types.is_binary(arrow) or types.is_large_binary(arrow) or types.is_binary_view(arrow):
            if types.is_binary_view(arrow):
                self._casts.append(lambda array: array.cast(pa.large_binary()))
            return self._spans(self._as("BINARY"))
        if types.is_fixed_size_binary(arrow):
            return self._fixed_binary(arrow)
        if _is_list(arrow):
            return self._list(arrow)
        if types.is_time(arrow) or types.is_duration(arrow):
            raise self._unsupported(arrow, "cast it, for example to int64")
        raise self._unsupported(arrow, "leave it out, or cast it")

    def _as(self, default: str, *same_layout: str) -> str:
        """The type to hand the buffers over as. The engine converts them if another one is requested."""
        self.sql_type = self._requested or default
        if self._requested in same_layout:
            return self._requested
        if self._requested not in ("", default):
            label = f"{self._label} of Arrow type {self._field.type}"
            self.conversion = self._jvm.translated(
                lambda: self._jvm.conversion(self._requested, self._unit, label)
            )
        return default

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
        # As CHAR or IPV4, an integer is the value's code.
        target = self._as(default, "CHAR", "IPV4", *([_SIGNED[width]] if signed else []))
        if signed and target == _SIGNED[width]:
            return self._fixed(target, width)
        return self._scaled(target, width, signed, 1)

    def _floating(self, arrow: Any) -> HandOver:
        if arrow.bit_width == 64:
            return self._fixed(self._as("DOUBLE"), 8)
        if arrow.bit_width == 16:
            self._casts.append(lambda array: array.cast(pa.float32()))
        return self._fixed(self._as("FLOAT"), 4)

    def _time(self, arrow: Any) -> HandOver:
        days = pa.types.is_date32(arrow)
        unit = arrow.unit if pa.types.is_timestamp(arrow) else "ms"
        nanos = unit == "ns"
        wire = "TIMESTAMP_NANOS" if nanos else "TIMESTAMP"
        self._as("TIMESTAMP_NS" if nanos else "TIMESTAMP")
        factor = 86_400_000_000 if days else 1 if nanos else 1_000_000 // _PER_SECOND[unit]
        if factor == 1:
            return self._fixed(wire, 8)
        return self._scaled(wire, 4 if days else 8, True, factor)

    def _decimal(self, arrow: Any) -> HandOver:
        bits = 64 if arrow.precision <= 18 else 128 if arrow.precision <= 38 else 256
        target = self._as(f"DECIMAL{bits}", *_DIGITS)
        if arrow.scale < 0:
            raise self._unsupported(arrow, "QuestDB has no negative scale; cast it")
        width, scale = arrow.bit_width // 8, arrow.scale
        if self.conversion is None:
            # Not Arrow's precision: pandas infers that from the values at hand.
            self.sql_type = f"DECIMAL({_DIGITS[target]},{scale})"
        wire = getattr(self._jvm.types, target)
        return lambda array, to: to.decimals(
            self._name, wire, *self._buffers.values(array, width), width, scale
        )

    def _fixed_binary(self, arrow: Any) -> HandOver:
        width = arrow.byte_width
        special = {16: ("UUID",), 32: ("LONG256",)}.get(width, ())
        if getattr(self._field.type, "extension_name", None) == "arrow.uuid":
            target = self._as("UUID", "BINARY")
        else:
            target = self._as("BINARY", *special)
        if target == "BINARY":
            self._casts.append(lambda array: array.cast(pa.binary()))
            return self._spans("BINARY")
        if target == "LONG256":
            return self._fixed("LONG256", width)
        return lambda array, to: to.uuids(self._name, *self._buffers.values(array, width))

    def _wants_symbols(self, dictionary: bool) -> bool:
        if self._requested:
            return self._requested == "SYMBOL"
        name = self._field.name
        return name not in self._choices.units_by_column and self._choices.symbol(name, dictionary)

    def _text(self, arrow: Any) -> HandOver:
        if pa.types.is_string_view(arrow):
            self._casts.append(lambda array: array.cast(pa.large_string()))
        return self._spans(self._as("SYMBOL" if self._wants_symbols(False) else "VARCHAR"))

    def _dictionary(self, arrow: Any) -> HandOver:
        self._casts.append(_without_views)
        plain = self._spans(self._as("SYMBOL"))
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
        element, dimensions = arrow, 0
        while _is_list(element):
            element, dimensions = element.value_type, dimensions + 1
        types = pa.types
        floating = types.is_floating(element) or types.is_null(element)
        if not (floating or types.is_integer(element) or types.is_decimal(element)):
            raise self._unsupported(arrow, "QuestDB stores only arrays of numbers; cast it")
        self._as("DOUBLE" + "[]" * dimensions)
        if floating and dimensions == 1 and self.conversion is None:
            return self._doubles(arrow)
        self.conversion = self.conversion or self._jvm.conversion(
            "DOUBLE" + "[]" * dimensions, None, self._label
        )

        def unnest(array: Any) -> list[Any]:
            """Which rows have a value, the lengths of the lists of each level, and the elements."""
            # A computed array begins at bit 0 of its bitmap.
            levels = [pc.is_valid(array)]
            for _ in range(dimensions):
                levels.append(pc.fill_null(pc.list_value_length(array).cast(pa.int64()), -1))
                array = pc.list_flatten(array)
            return [*levels, array.cast(pa.float64()) if floating else array]

        def hand_over(levels: list[Any], to: Any) -> None:
            valid, *lengths, elements = levels
            kind, width = elements.type, elements.type.bit_width // 8
            numbers = self._jvm.numbers
            validity, first, values = self._buffers.values(elements, width)
            if floating:
                read = numbers.floats(values, width)
            elif types.is_decimal(kind):
                read = numbers.decimals(values, width, kind.scale)
            else:
                read = numbers.integers(values, width, types.is_signed_integer(kind))
            parts = [self._buffers.part(n.buffers()[1], n.offset * 8, len(n) * 8) for n in lengths]
            rows = self._buffers.part(valid.buffers()[1], 0, (len(valid) + 7) // 8)
            to.arrays(self._name, rows, validity, first, len(elements), read, *parts)

        self._casts.append(unnest)
        return hand_over

    def _doubles(self, arrow: Any) -> HandOver:
        if pa.types.is_fixed_size_list(arrow) or arrow.value_type != pa.float64():
            self._casts.append(lambda array: array.cast(pa.large_list(pa.float64())))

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
    types = pa.types
    return bool(
        types.is_string(arrow) or types.is_large_string(arrow) or types.is_string_view(arrow)
    )


def _without_views(array: Any) -> Any:
    """Gives a dictionary of string views, as polars makes them, a layout that Arrow and the engine can index."""
    if not pa.types.is_string_view(array.type.value_type):
        return array
    return pa.DictionaryArray.from_arrays(array.indices, array.dictionary.cast(pa.large_string()))


def _decode(array: Any) -> Any:
    return _without_views(array).dictionary_decode()


def _is_list(arrow: Any) -> bool:
    types = pa.types
    return bool(
        types.is_list(arrow) or types.is_large_list(arrow) or types.is_fixed_size_list(arrow)
    )
