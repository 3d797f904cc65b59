"""Exposes the buffers of Arrow arrays to the engine as direct ByteBuffers, without copying."""

from __future__ import annotations

from typing import Any

import pyarrow as pa

from questdb_sf.errors import DataError, ErrorCode
from questdb_sf.sender import _gc_hook
from questdb_sf.sender._jvm import Jvm

_LARGE = (pa.types.is_large_string, pa.types.is_large_binary, pa.types.is_large_list)


class Buffers:
    """Slices the buffers of one table's arrays.

    An array may start anywhere in its buffers. Slices start at a multiple of eight rows, to keep bitmaps aligned.
    """

    def __init__(self, jvm: Jvm, table: str) -> None:
        _gc_hook.release()
        self._jvm = jvm
        self._table = table

    def validity(self, array: Any) -> tuple[Any, int]:
        """Returns the bitmap from the first row's byte on, and that row's bit position."""
        first = array.offset % 8
        bitmap = array.buffers()[0]
        if bitmap is None or array.null_count == 0:
            return None, first
        return self.part(bitmap, array.offset // 8, (first + len(array) + 7) // 8), first

    def values(self, array: Any, width: int) -> tuple[Any, int, Any]:
        """As :meth:`validity`, and the values from there, ``width`` bytes each."""
        validity, first = self.validity(array)
        start = array.offset - first
        values = self.part(array.buffers()[1], start * width, (first + len(array)) * width)
        return validity, first, values

    def offsets(self, array: Any) -> tuple[Any, bool, int, Any]:
        """Offsets, whether they have 64 bits, the first one, and the data from there on."""
        wide, offsets, begin, end = self.offset_range(array)
        return offsets, wide, begin, self.part(array.buffers()[2], begin, end - begin)

    def offset_range(self, array: Any) -> tuple[bool, Any, int, int]:
        """Whether offsets have 64 bits, the offsets, the first one, and the end offset."""
        wide = any(is_large(array.type) for is_large in _LARGE)
        width = 8 if wide else 4
        first = array.offset % 8
        buffer = array.buffers()[1]
        start = array.offset - first
        if buffer is None or buffer.size == 0:
            # An empty array may have no offsets.
            return wide, self._jvm.direct(bytes(width * (first + 1))), 0, 0
        at, count = array.offset * width, len(array) * width
        begin = int.from_bytes(buffer[at : at + width], "little", signed=True)
        end = int.from_bytes(buffer[at + count : at + count + width], "little", signed=True)
        offsets = self.part(buffer, start * width, (first + len(array) + 1) * width)
        return wide, offsets, begin, end

    def part(self, buffer: Any, start: int, size: int) -> Any:
        """Bytes of one buffer; an empty buffer if there is none."""
        if buffer is None or size == 0:
            return self._jvm.empty_buffer
        if start < 0 or size < 0 or start + size > buffer.size:
            raise DataError(
                ErrorCode.VALUE_INVALID,
                f"table '{self._table}': an Arrow array is damaged: it extends beyond its buffers",
            )
        return self._jvm.direct(buffer.slice(start, size))
