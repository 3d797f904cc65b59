"""Leaves the slot of a killed `Sender`. `record.py` runs it with the Python of a release."""

from __future__ import annotations

import os
import sys
from decimal import Decimal
from ipaddress import IPv4Address
from uuid import UUID

from questdb_sf import Micros, Nanos, Sender, slots
from tests.compat import writer
from tests.harness.waiting import eventually


def _write_frame(sender: Sender, table: str, number: int) -> None:
    for x in range(20 * number, 20 * number + 20):
        sender.row(
            table,
            symbols={"sym": f"s{x % 37}é" if x % 11 else None, "dev": f"d{x // 7}"},
            columns={
                "x": x,
                "d": x / 8 if x % 13 else None,
                "b": x % 2 == 0,
                "v": f"text '{x}' 日本\n" if x % 17 else None,
                "u": UUID(int=x + 1),
                "ip": IPv4Address(x + 1),
                "dec": Decimal(x).scaleb(-2),
                "t2": Nanos(writer.START * 1000 + x),
                "arr": [float(x), 0.5],
            },
            at=Micros(writer.START + x),
        )
    sender.flush()


def main(addr: str, release: str, directory: str) -> None:
    slot = f"sf_dir={directory};sender_id=slot;target_id=golden;sf_max_segment_bytes=16k;"
    sender = Sender(f"ws::addr={addr};{slot}sf_min_free_bytes=0;auto_flush=off;")
    for number in range(20):
        if number == 7:
            assert sender.drain()
            writer.script(addr, hold_acks=True)
        _write_frame(sender, f"golden_{release}", number)
    eventually("the watermark", lambda: slots.inspect(f"{directory}/slot").waiting == 13)
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
