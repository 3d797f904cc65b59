"""One side of an exchange of slots: ``arm_sender leave|resume ADDR SF_DIR``.

It says what it has done, and then waits for a line of input. It imports little, because QEMU may be running it.
"""

from __future__ import annotations

import platform
import sys
from pathlib import Path

import pyarrow as pa

from questdb_sf.errors import ErrorCode, QuestDBSfError
from questdb_sf.sender import Micros, Sender
from tests.harness.kinds import KINDS

ROWS = 60
"""Each side writes so many rows to each table of a slot, which fills several segments."""
FRAME_ROWS = 5
SEGMENT_BYTES = 250_001
"""No multiple of any page size."""
COLUMNS = {
    api: {f"c{at}": kind for at, kind in enumerate(KINDS.values()) if getattr(kind, api)}
    for api in ("row", "arrow")
}
RESUMED, DRAINED = "resumed", "drained"


def table_of(slot: Path, api: str) -> str:
    return f"{slot.parent.name}_{slot.name}_{api}"


def leave(addr: str, sf_dir: Path) -> None:
    """Fills two slots during an outage, and holds them until the process is killed."""
    with _open(addr, sf_dir / RESUMED) as one, _open(addr, sf_dir / DRAINED) as other:
        _write(one, sf_dir / RESUMED, 0)
        _write(other, sf_dir / DRAINED, 0)
        _pause("written")


def resume(addr: str, sf_dir: Path) -> None:
    """Finds a slot locked, adds rows to it after its owner's death, and sends them all after the outage."""
    try:
        _open(addr, sf_dir / RESUMED)
    except QuestDBSfError as error:
        assert error.code is ErrorCode.SLOT_LOCKED, error
    else:
        raise AssertionError("two senders hold one slot")
    _pause("refused")
    with _open(addr, sf_dir / RESUMED) as sender:
        _write(sender, sf_dir / RESUMED, ROWS)
        _pause("written")
        sender.drain()


def _pause(done: str) -> None:
    print(f"{done} on {platform.machine()}", flush=True)
    input()


def _open(addr: str, slot: Path) -> Sender:
    return Sender(
        addr=addr,
        ntz_zone="UTC",
        sf_dir=str(slot.parent),
        sender_id=slot.name,
        sf_durability="flush",
        sf_max_segment_bytes=SEGMENT_BYTES,
        sf_min_free_bytes="64m",
        initial_connect_retry="async",
        reconnect_max_duration_millis=0,
    )


def _write(sender: Sender, slot: Path, first: int) -> None:
    for start in range(first, first + ROWS, FRAME_ROWS):
        for api, write in (("row", _by_rows), ("arrow", _by_arrow)):
            symbols = [name for name, kind in COLUMNS[api].items() if kind.column == "SYMBOL"]
            write(sender, table_of(slot, api), range(start, start + FRAME_ROWS), symbols)
            sender.flush()


def _by_rows(sender: Sender, table: str, numbers: range, symbols: list[str]) -> None:
    for n in numbers:
        cells = {name: kind.row.form(kind.at(n)) for name, kind in COLUMNS["row"].items()}
        texts = {name: cells.pop(name) for name in symbols}
        sender.row(table, symbols=texts, columns={"n": n, **cells}, at=Micros(n))


def _by_arrow(sender: Sender, table: str, numbers: range, symbols: list[str]) -> None:
    kinds = COLUMNS["arrow"].items()
    arrays = {
        name: pa.array([kind.arrow.form(kind.at(n)) for n in numbers], kind.arrow.type)
        for name, kind in kinds
    }
    data = pa.table({"n": numbers, **arrays, "ts": pa.array(numbers, pa.timestamp("us"))})
    types = {name: kind.arrow.named for name, kind in kinds if kind.arrow.named}
    sender.write(data, table=table, timestamp="ts", symbols=symbols, types=types)


if __name__ == "__main__":
    {"leave": leave, "resume": resume}[sys.argv[1]](sys.argv[2], Path(sys.argv[3]))
