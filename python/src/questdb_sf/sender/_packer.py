"""Packs a row into bytes, so that it enters the JVM in one call. The engine's ``PackedRows`` describes the layout.

Any row can be packed cell by cell, and only that way raises errors. But Python's loop over the cells costs more than
all the rest of ``row()``. So a shape of row that keeps coming gets a *template*: a generated function that checks the
types and packs all values with one ``struct``. It declines a row that it is not sure about.

Rows whose fields vary may never repeat a shape. So names are checked one by one and remembered, a shape need not be
remembered at all, and the loop over the cells packs the usual types in place.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Iterable, Mapping
from datetime import datetime, timezone
from time import monotonic
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

from questdb_sf._text.times import EPOCH
from questdb_sf.sender import _cells, _values
from questdb_sf.sender._cells import column, designated, symbol
from questdb_sf.sender._jvm import Jvm
from questdb_sf.sender._rows import Micros, Nanos, check_columns, check_table, fold

ROWS_PER_TEMPLATE = 200
"""A shape gets a template, or a more general one, after so many rows went cell by cell."""
_MAX_NAMES = 1 << 16
_GENERATION_SECONDS = 10
_SHARED_BYTES = 1 << 13
_FEW_SHAPES = 1024
_ROWS_PER_NEW_SHAPE = 32
"""Beyond a few shapes, only one of so many rows enters its own. One that keeps coming still gets in."""

_count = struct.Struct("<i").pack
_sized = struct.Struct("<ci").pack
_integer = struct.Struct("<cq").pack
_float = struct.Struct("<cd").pack
_days = struct.Struct("<ciii").pack

Values = Mapping[str, Any]
Template = Callable[[str, Values, Values, Any], bool]
"""Adds a row, or returns False."""

# No name or value of the caller becomes code. `busy` guards the memory against a row from a signal handler.
_TEMPLATE = """
def template(table, symbols, columns, {at}):
    global busy
    if busy or type(table) is not str or type(symbols) is not dict or type(columns) is not dict:
        return False
    try:
        busy = True
        if [table, *symbols, *columns] != names:
            return False
        [{symbols}] = symbols.values()
        [{columns}] = columns.values()
        if not ({guards}):
            return False
        pack(memory, 0, {arguments})
    except (Unfit, struct.error, TypeError, ValueError):
        return False
    else:
        add()
        return True
    finally:
        busy = False
"""


class _Slot(NamedTuple):
    """A cell of a template. In its two pieces of code, $ stands for the value."""

    letter: str
    format: str
    guard: str
    argument: str = "$"


_SHORT_TEXT = "type($) is str and len($ := $.encode()) < 256"
_TIMES: dict[type, _Slot] = {
    Micros: _Slot("t", "q", "type($) is Micros", "$.value"),
    Nanos: _Slot("n", "q", "type($) is Nanos", "$.value"),
    datetime: _Slot(
        "T",
        "iii",
        "type($) is datetime",
        "($ := $ - (NAIVE_EPOCH if $.tzinfo is None else epoch)).days, $.seconds, $.microseconds",
    ),
}
# By the function of _cells that packs any other value in that place.
_SLOTS: dict[str, dict[type, _Slot]] = {
    "symbol": {str: _Slot("S", "256p", _SHORT_TEXT)},
    "column": {
        str: _Slot("V", "256p", _SHORT_TEXT),
        bool: _Slot("b", "q", "type($) is bool"),
        int: _Slot("l", "q", "type($) is int"),
        float: _Slot("d", "d", "type($) is float"),
        **_TIMES,
    },
    "designated": _TIMES,
}


def _decline(*_: Any) -> bool:
    return False


def _epoch_for(at: Any) -> datetime:
    """Python subtracts two times of one zone quickly, by their clocks. That is right only if its offset is fixed."""
    zone = getattr(at, "tzinfo", None)
    fixed = isinstance(zone, (timezone, ZoneInfo)) and zone.utcoffset(None) is not None
    return EPOCH.astimezone(zone) if fixed else EPOCH


class _Shape:
    """The checked names of a table and of a row's columns."""

    def __init__(self, names: tuple[str, ...], packed: bytes) -> None:
        self.names = names
        self.packed = packed
        self.slow_rows = 0
        self.slots: list[_Slot] = []
        self.template: Template = _decline


class RowPacker:
    """Passes the rows of one sender to the engine. Not thread-safe.

    :param naive_is_utc: false to reject a timestamp without a zone
    """

    def __init__(self, jvm: Jvm, sender: Any, naive_is_utc: bool) -> None:
        # Python cannot subtract a time with a zone from one without, so the quick ways decline such a row for free.
        self._naive_epoch = _values.NAIVE_EPOCH if naive_is_utc else EPOCH
        self._column = column if naive_is_utc else _cells.zoned(column)
        self._designated = designated if naive_is_utc else _cells.zoned(designated)
        self._jvm = jvm
        self._engine = jvm.packed_rows(sender)
        # Passing bytes to Java triples the cost of a call, so both sides see this memory.
        self._memory = bytearray(_SHARED_BYTES)
        self._add_from_memory = self._engine.shared(jvm.direct(self._memory)).add
        self._busy = False  # guards the memory against a row from a signal handler
        self._shapes: dict[tuple[str, ...], _Shape] = {}
        self._older: dict[tuple[str, ...], _Shape] = {}
        self._packed: dict[str, bytes] = {}  # checked names, no two of which differ only by case
        self._spellings: dict[str, str] = {}  # the same, by folded name
        self._strangers = 0
        self._zone: Any = None
        self._epoch = self._naive_epoch  # for times of that zone
        self._names = 0
        self._began = monotonic()
        self.like_last: Template = _decline
        """The template that took the last row. Try it before :meth:`add`."""

    def add(self, table: str, symbols: Values, columns: Values, at: Any) -> None:
        """Adds a row, or raises for the first of its faults."""
        if type(table) is not str or type(symbols) is not dict or type(columns) is not dict:
            check_table(table)
            check_columns(table, symbols, columns)
        # Copies, so that no other thread can shift the values against their names.
        symbols, columns = {**symbols}, {**columns}
        names = (table, *symbols, *columns)
        shape = self._shapes.get(names)
        if shape is None:
            packed = self._checked(names, symbols, columns)
            self._strangers += 1
            if len(self._shapes) < _FEW_SHAPES or self._strangers % _ROWS_PER_NEW_SHAPE == 0:
                shape = self._enter(names, packed)
        elif shape.template(table, symbols, columns, at):
            self.like_last = shape.template
            return
        else:
            packed = shape.packed
        self.like_last = _decline
        try:
            row = self._quickly(packed, symbols, columns, at)
        except (_values.Unfit, struct.error, TypeError, ValueError):
            row = self._by_cell(names, packed, symbols, columns, at)
        size = len(row)
        if self._busy or size > _SHARED_BYTES - 4:
            self._engine.add(row)
        else:
            try:
                self._busy = True
                self._memory[: size + 4] = _count(size) + row
                self._add_from_memory()
            finally:
                self._busy = False
        if shape is not None:
            shape.slow_rows += 1
            if shape.slow_rows % ROWS_PER_TEMPLATE == 0:
                self._learn(shape, symbols, columns, at)

    def expect_dates(self, table: str, names: Iterable[str]) -> None:
        """Announces the columns of dates that :meth:`Sender.write` is about to send."""
        for name in names:
            self._engine.expectDates(table, name)

    def _enter(self, names: tuple[str, ...], packed: bytes) -> _Shape:
        """Adds a shape to this generation. Those that no row had for a whole generation are forgotten."""
        shape = self._older.pop(names, None)
        if shape is None:
            shape = _Shape(names, packed)
            if self._names > _MAX_NAMES or monotonic() - self._began > _GENERATION_SECONDS:
                self._older, self._shapes, self._names = self._shapes, {}, 0
                self._packed, self._spellings = {}, {}
                self._began = monotonic()
        self._names += len(names)
        self._shapes[names] = shape
        return shape

    def _checked(self, names: tuple[str, ...], symbols: Values, columns: Values) -> bytes:
        """Packs the names of a row, or raises."""
        if symbols.keys().isdisjoint(columns):
            try:
                return _count(len(names)) + b"".join(map(self._packed.__getitem__, names))
            except KeyError:
                pass  # a name is new, or has another spelling too
        check_table(names[0])
        check_columns(names[0], symbols, columns)
        texts = [_count(len(utf8)) + utf8 for utf8 in map(str.encode, names)]
        for name, text in zip(names, texts, strict=True):
            if self._spellings.setdefault(fold(name), name) == name:
                self._packed[name] = text
        return _count(len(names)) + b"".join(texts)

    def _quickly(self, packed: bytes, symbols: Values, columns: Values, at: Any) -> bytes:
        """As :meth:`_by_cell`, without a call for the usual types. Its errors explain nothing."""
        parts = [packed]
        for value in symbols.values():
            if type(value) is str:
                utf8 = value.encode()
                parts.append(_sized(b"s", len(utf8)) + utf8)
            else:
                parts.append(symbol(value))
        for value in columns.values():
            kind = type(value)
            if kind is float:
                parts.append(_float(b"d", value))
            elif kind is int:
                parts.append(_integer(b"l", value))
            elif kind is str:
                utf8 = value.encode()
                parts.append(_sized(b"v", len(utf8)) + utf8)
            elif kind is bool:
                parts.append(_integer(b"b", value))
            else:
                parts.append(self._column(value))
        if type(at) is datetime:
            if at.tzinfo is not self._zone:
                self._zone = at.tzinfo
                self._epoch = self._naive_epoch if at.tzinfo is None else _epoch_for(at)
            since = at - self._epoch
            parts.append(_days(b"T", since.days, since.seconds, since.microseconds))
        elif type(at) is Micros or type(at) is Nanos:
            parts.append(_integer(b"t" if type(at) is Micros else b"n", at.value))
        else:
            parts.append(self._designated(at))
        return b"".join(parts)

    def _by_cell(
        self, names: tuple[str, ...], packed: bytes, symbols: Values, columns: Values, at: Any
    ) -> bytes:
        """Packs a row, or raises with the place of its first fault."""
        parts = [packed]
        try:
            for value in symbols.values():
                parts.append(symbol(value))
            for value in columns.values():
                parts.append(self._column(value))
            parts.append(self._designated(at))
        except _values.Unfit as unfit:
            places = [*(f"column '{name}'" for name in names[1:]), "designated timestamp"]
            # The engine discards this unfinished row, but may find an earlier fault in it.
            self._engine.add(b"".join(parts))
            raise unfit.at(f"table '{names[0]}', {places[len(parts) - 1]}") from unfit.__cause__
        return b"".join(parts)

    def _learn(self, shape: _Shape, symbols: Values, columns: Values, at: Any) -> None:
        """Makes a template for rows like this one. A cell whose type has changed takes any type from now on."""
        roles = ["symbol"] * len(symbols) + ["column"] * len(columns) + ["designated"]
        slots = []
        for i, value in enumerate([*symbols.values(), *columns.values(), at]):
            slot = _SLOTS[roles[i]].get(type(value))
            if slot is None or (shape.slots and shape.slots[i] != slot):
                slot = _Slot("*", "256s", f"len($ := {roles[i]}($)) <= 256")
            slots.append(slot)
        if slots == shape.slots:
            return
        named = {f"v{i}": slot for i, slot in enumerate(slots)}
        *cells, last = named
        code = _TEMPLATE.format(
            symbols=", ".join(cells[: len(symbols)]),
            columns=", ".join(cells[len(symbols) :]),
            at=last,
            guards=" and ".join(slot.guard.replace("$", v) for v, slot in named.items()),
            arguments=", ".join(slot.argument.replace("$", v) for v, slot in named.items()),
        )
        layout = struct.Struct("<" + "".join(slot.format for slot in slots))
        memory = bytearray(layout.size)
        letters = "".join(slot.letter for slot in slots).encode()
        reader = self._engine.template(shape.packed, letters, self._jvm.direct(memory))
        scope: dict[str, Any] = dict(
            vars(_cells),
            Micros=Micros,
            Nanos=Nanos,
            datetime=datetime,
            NAIVE_EPOCH=self._naive_epoch,
            column=self._column,
            designated=self._designated,
            names=[*shape.names],
            pack=layout.pack_into,
            memory=memory,
            add=reader.add,
            busy=False,
            epoch=_epoch_for(at),
        )
        exec(code, scope)
        shape.slots, shape.template = slots, scope.pop("template")
