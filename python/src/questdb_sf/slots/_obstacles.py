"""Finds what keeps the frames of an undamaged slot from being sent. Each answer says what to do."""

from __future__ import annotations

import os
import re
import stat
from pathlib import Path
from typing import Final

from questdb_sf import frames
from questdb_sf.errors import ErrorCode
from questdb_sf.slots import _side_files
from questdb_sf.slots._segments import SEGMENT_SUFFIX, Frame

NAME: Final = re.compile(r"[A-Za-z0-9_-][A-Za-z0-9_.-]{0,199}")
_WRITTEN = (
    *(".lock", ".lock.pid", _side_files.WATERMARK, _side_files.WITNESS),
    *(_side_files.MANIFEST, _side_files.DICTIONARY),
)
_LASTING = (
    ErrorCode.TABLE_MISMATCH,
    ErrorCode.VALUE_INVALID,
    ErrorCode.TABLE_MISSING,
    ErrorCode.SERVER_REJECTED,
    ErrorCode.POISON_FRAME,
    ErrorCode.FRAME_TOO_LARGE,
    ErrorCode.AUTH_FAILED,
    ErrorCode.DURABLE_ACK_UNAVAILABLE,
)
_TABLE_KEYS = ("name", "columns", "dedup_keys", "require_dedup", "update_keys", "on_missing")


def find(directory: Path, names: list[str], bad_frame: str | None) -> str | None:
    """The first obstacle of a slot that has pending frames, or None. ``bad_frame`` comes from :func:`in_frame`."""
    slot = directory.resolve()
    if _side_files.is_foreign(slot):  # recovery deletes these unread
        names = [name for name in names if name not in (".target", _side_files.WITNESS)]
    return _access(slot, names) or bad_frame or _target(slot, names) or _marks(slot, names)


def _access(slot: Path, names: list[str]) -> str | None:
    if not NAME.fullmatch(slot.name):
        return (
            "its name is not valid for a slot; rename it, using only A-Z a-z 0-9 _ - and inner dots"
        )
    files = [slot / name for name in names if name in _WRITTEN or name.endswith(SEGMENT_SUFFIX)]
    files += slot.parent.glob(f".slot-locks/{slot.name}.lock*")
    owners = {file.lstat().st_uid for file in files}
    if len(owners) > 1:
        return f"its files belong to several users (ids {sorted(owners)}); chown them to the user who sends it"
    # Root may do anything here, but not the owner who has to send the slot.
    for_owner = os.geteuid() == 0 and owners != {0}
    for path in (slot, *files):
        needed = os.R_OK | os.W_OK | (os.X_OK if path == slot else 0)
        bits = (stat.S_IMODE(path.stat().st_mode) >> 6) & needed
        if not os.access(path, needed, effective_ids=True) or (for_owner and bits != needed):
            return f"a sender cannot write to {path}; run chmod u+rwX on it, or copy the slot to a writable disk"
    return None


def in_frame(frame: Frame, symbols: list[str]) -> str | None:
    """The obstacle that a pending frame is, or None."""
    try:
        frames.validate(frame.payload, symbols)
    except frames.MalformedMessage as error:
        return (
            f"no server can take frame {frame.fsn} ({error}); save the rows with questdb-sf slots extract, then "
            "drain with on_parse_error=drop, or quarantine the slot"
        )
    return None


def _target(slot: Path, names: list[str]) -> str | None:
    """Without the file, a plain sender adopts the slot. With one that it cannot use, nobody does."""
    if ".target" not in names:
        return None
    try:
        stored = _side_files.read(slot / ".target", _side_files.MAX_TEXT_BYTES)
    except OSError as error:
        return f"its .target cannot be read ({error})"
    text = stored.decode("utf-8", "replace")
    entries = dict(line.split("=", 1) for line in text.split("\n") if "=" in line)
    if "\r" in text or "\0" in text or text.startswith("\ufeff"):
        fault = "is not UTF-8 with LF line ends and without a byte-order mark"
    elif entries.get("format") != "1":
        fault = "does not have format=1"
    elif not re.fullmatch("[0-9]{1,5}", entries.get("tables", "")):
        fault = "has no number of tables"
    else:
        tables = (f"table.{n}.{key}" for n in range(int(entries["tables"])) for key in _TABLE_KEYS)
        absent = next((key for key in ("user", *tables) if key not in entries), None)
        if absent is None and entries.get("hosts"):
            return None
        fault = f"has no {absent or 'hosts'}"
    return f"its .target {fault}; send it with questdb-sf slots drain --any-target"


def _marks(slot: Path, names: list[str]) -> str | None:
    if ".unreplayable-" in slot.name:
        return "it is quarantined; only questdb-sf slots drain sends it"
    if ".failed" in names:
        cause = _side_files.read_text(slot / ".failed") or "no reason given"
        return f"it is marked as failed ({cause}); fix the cause, then run questdb-sf slots clear-failed"
    if halted := halt(slot):
        return f"it is halted ({halted}); fix the cause, then run questdb-sf slots drain"
    return None


def halt(slot: Path) -> str | None:
    """The text of ``.last_error`` if its cause does not pass by itself, as an outage does."""
    text = _side_files.read_text(slot / ".last_error") or ""
    return text if any(code.value in text for code in _LASTING) else None
