"""What ``programs`` measures: short_program.py PACKAGE ADDR TABLE FIRST_ROWS LAST_ROWS.

Prints the seconds and the CPU seconds of the last rows, until the server has acknowledged them.
"""

import sys
import time
from datetime import datetime, timedelta, timezone
from typing import Any

_TIMEOUT_SECONDS = 120


def _drain(package: str, sender: Any) -> bool:
    if package == "questdb":
        return bool(sender.await_acked_fsn(sender.published_fsn(), 1000 * _TIMEOUT_SECONDS))
    return bool(sender.drain(_TIMEOUT_SECONDS))


def main(package: str, addr: str, table: str, first_rows: int, last_rows: int) -> None:
    """The rows are made first, so that Java's compilers get no pause."""
    day = datetime(2024, 1, 1, tzinfo=timezone.utc)
    rows = [
        (
            {"symbol": f"SYM-{n * 37 % 100}", "venue": f"venue-{n % 8}"},
            {"price": n / 7, "amount": n / 3, "id": n, "account": n * 7919, "note": f"order {n}"},
            day + timedelta(milliseconds=n),
        )
        for n in range(first_rows + last_rows)
    ]
    parts = rows[:1], rows[1:first_rows], rows[first_rows:]
    clock, cpu = [], []
    with __import__(package).Sender.from_conf(f"ws::addr={addr};") as sender:
        for part in parts:
            for symbols, columns, at in part:
                sender.row(table, symbols=symbols, columns=columns, at=at)
            sender.flush()
            if part is parts[-1] and not _drain(package, sender):
                raise TimeoutError("the rows were not acknowledged")
            clock.append(time.perf_counter())
            cpu.append(time.process_time())
    print(clock[2] - clock[1], cpu[2] - cpu[1])


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]), int(sys.argv[5]))
