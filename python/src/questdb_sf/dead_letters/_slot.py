"""Writes the temporary slot from which frames are replayed (docs/internals/slot-format.md)."""

from __future__ import annotations

import struct
from collections.abc import Collection, Sequence
from pathlib import Path

import google_crc32c

from questdb_sf import slots


def create(slot: Path, messages: Sequence[bytes], tables: Collection[str]) -> None:
    """Creates a slot with one segment per message. Only its owner can enter it."""
    slot.mkdir(mode=0o700)
    (slot / ".lock").touch()
    (slot / ".target").write_text(_target(sorted(tables)), "utf-8")
    for fsn, message in enumerate(messages):
        covered = struct.pack("<I", len(message)) + message
        head = struct.pack("<4sBBHqq", b"SF01", 1, 0, 0, fsn, 0)
        file = slot / f"sf-{fsn:016x}{slots.SEGMENT_SUFFIX}"
        file.touch(0o600)
        file.write_bytes(head + struct.pack("<I", google_crc32c.value(covered)) + covered)


def _target(tables: list[str]) -> str:
    """Names the tables, so that the engine fits the frames to them. The host is never contacted."""
    lines = ["format=1", "user=none", "hosts=localhost:9000", f"tables={len(tables)}"]
    for n, name in enumerate(tables):
        # The server has these tables, so their names hold nothing that needs an escape.
        keys = (f"name={name}", "columns=", "dedup_keys=", "update_keys=", "require_dedup=false")
        lines += [f"table.{n}.{key}" for key in (*keys, "on_missing=FAIL")]
    return "\n".join(lines) + "\n"
