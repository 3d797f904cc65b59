"""Makes a frame independent of the connection that sent it. The first 0.1.0 kept dropped frames as they were sent."""

from __future__ import annotations

import struct

from questdb_sf import frames


def self_contained(frame: bytes) -> bytes | None:
    """The frame with a dictionary that begins at id 0, or None if its rows use a symbol that it does not contain."""
    start = frames.decode_dictionary(frame, [])
    if not start:
        return frame
    message = frames.decode(frame)
    for table in message.tables:
        symbols = [name for name, kind in table.columns if kind == "SYMBOL"]
        if any(isinstance(row[name], dict) for row in table.data for name in symbols):
            return None
    # No row uses the ids before the frame's own, so any text can stand in for them.
    count = len(message.delta)
    unused = (f"unused {n}".encode() for n in range(start))
    dictionary = _varint(0) + _varint(start + count) + b"".join(_varint(len(u)) + u for u in unused)
    body = dictionary + frame[frames.HEADER_BYTES + len(_varint(start) + _varint(count)) :]
    return frame[:8] + struct.pack("<I", len(body)) + body


def _varint(number: int) -> bytes:
    return (
        bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + _varint(number >> 7)
    )
