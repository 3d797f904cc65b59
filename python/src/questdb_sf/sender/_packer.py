"""Packs a row into bytes, so that it enters the JVM in one call. The engine's ``PackedRows`` describes the layout.

Any row can be packed cell by cell, and only that way raises errors. But Python's loop over the cells costs more than
all the rest of ``row()``. So a shape of row that keeps coming gets a *template*: a generated function that checks the
types and packs all values with one ``struct``. It declines a row that it is not sure about.

Rows whose fields vary may never repeat a shape. So what can be known of a name is kept by name, and a new shape is cheap.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timezone
from time import monotonic
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

from questdb_sf._text.times import EPOCH
from questdb_sf.errors import DataError
from questdb_sf.sender import _cells, _values
from questdb_sf.sender._cells import column, designated, quick_column, quick_time, symbol
from questdb_sf.sender._jvm import Jvm
from questdb_sf.sender._rows import Micros, Nanos, check_columns, check_table, fold

ROWS_PER_TEMPLATE = 200
"""A shape gets a template, or a more general one, after so many rows went cell by cell."""
_MAX_NAMES = 1 << 16
_GENERATION_SECONDS = 10
_SHARED_BYTES = 1 << 13
_count = struct.Struct("<i").pack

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
    """A table and the names of a row's columns, which are checked."""

    slow_rows = 0
    slots: Sequence[_Slot] = ()
    template: Template = staticmethod(_decline)
    packed: bytes


class RowPacker:
    """Passes the rows of one sender to the engine. Not thread-safe."""

    def __init__(self, jvm: Jvm, sender: Any) -> None:
        self._jvm = jvm
        self._engine = jvm.packed_rows(sender)
        # Passing bytes to Java triples the cost of a call, so both sides see this memory.
        self._memory = bytearray(_SHARED_BYTES)
        self._add_from_memory = self._engine.shared(jvm.direct(self._memory)).add
        self._busy = False  # guards the memory against a row from a signal handler
        self._shapes: dict[tuple[str, ...], _Shape] = {}
        self._older: dict[tuple[str, ...], _Shape] = {}
        self._packed: dict[str, bytes] = {}  # these two by checked name
        self._folded: dict[str, str] = {}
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
        symbols, columns = dict(symbols), dict(columns)
        names = (table, *symbols, *columns)
        shape = self._shapes.get(names) or self._enter(names, symbols, columns)
        if shape.slots and shape.template(table, symbols, columns, at):
            self.like_last = shape.template
            return
        self.like_last = _decline
        try:
            row = b"".join(
                [
                    shape.packed,
                    *map(symbol, symbols.values()),
                    *[quick_column(type(value), column)(value) for value in columns.values()],
                    quick_time(type(at), designated)(at),
                ]
            )
        except (_values.Unfit, struct.error, TypeError):
            row = b""
        self._pass(row or self._by_cell(names, shape, symbols, columns, at))
        shape.slow_rows += 1
        if shape.slow_rows % ROWS_PER_TEMPLATE == 0:
            self._learn(names, shape, symbols, columns, at)

    def _pass(self, row: bytes) -> None:
        size = len(row)
        if self._busy or size + 4 > _SHARED_BYTES:
            self._engine.add(row)
            return
        try:
            self._busy = True
            self._memory[: size + 4] = _count(size) + row
            self._add_from_memory()
        finally:
            self._busy = False

    def _enter(self, names: tuple[str, ...], symbols: Values, columns: Values) -> _Shape:
        """Adds a shape to this generation. Those that no row had for a whole generation are forgotten."""
        shape = self._older.pop(names, None)
        if shape is None:
            if self._names > _MAX_NAMES or monotonic() - self._began > _GENERATION_SECONDS:
                self._older, self._shapes, self._names = self._shapes, {}, 0
                self._packed, self._folded = {}, {}
                self._began = monotonic()
            shape = _Shape()
            shape.packed = self._checked(names, symbols, columns)
        self._names += len(names)
        self._shapes[names] = shape
        return shape

    def _checked(self, names: tuple[str, ...], symbols: Values, columns: Values) -> bytes:
        """Packs the names of a row, or raises."""
        packed, folded = self._packed, self._folded
        distinct = {*map(folded.get, names[1:])}
        if len(distinct) < len(names) - 1 or None in distinct or names[0] not in packed:
            check_table(names[0])
            check_columns(names[0], symbols, columns)
            for name in names:
                utf8 = name.encode()
                packed[name] = _count(len(utf8)) + utf8
                folded[name] = fold(name)
        return _count(len(names)) + b"".join(map(packed.__getitem__, names))

    def _by_cell(
        self, names: tuple[str, ...], shape: _Shape, symbols: Values, columns: Values, at: Any
    ) -> bytes:
        """Packs a row without shortcuts, to find the place of its fault."""
        parts = [shape.packed]
        try:
            for value in symbols.values():
                parts.append(symbol(value))
            for value in columns.values():
                parts.append(column(value))
            parts.append(designated(at))
        except _values.Unfit as unfit:
            places = [*(f"column '{name}'" for name in names[1:]), "designated timestamp"]
            # The engine discards this unfinished row, but may find an earlier fault in it.
            self._engine.add(b"".join(parts))
            message = f"table '{names[0]}', {places[len(parts) - 1]}: {unfit}"
            raise DataError(unfit.code, message) from unfit.__cause__
        return b"".join(parts)

    def _learn(self, names: tuple[str, ...], shape: _Shape, symbols: Values, columns: Values, at: Any) -> None:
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
        scope = dict(
            vars(_cells),
            NAIVE_EPOCH=_values.NAIVE_EPOCH,
            names=[*names],
            pack=layout.pack_into,
            memory=memory,
            add=reader.add,
            busy=False,
            epoch=_epoch_for(at),
        )
        exec(code, scope)
        shape.slots, shape.template = slots, scope.pop("template")
