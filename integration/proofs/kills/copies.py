"""Another writer of the workload's rows: ``copies.py ADDR TABLE:FIRST:END...``.

It is a program, because the Python of Spark 3.5 lacks the packages of ``Sender``.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Mapping

from integration.proofs import workload
from questdb_sf.sender import Sender
from tests.harness.reports import REPOSITORY
from tests.harness.waiting import PATIENCE_SECONDS


def store(addr: str, ids_by_table: Mapping[str, range]) -> None:
    """Returns once the server has acknowledged the rows."""
    parts = [f"{table}:{ids.start}:{ids.stop}" for table, ids in ids_by_table.items()]
    command = [str(REPOSITORY / ".venv/bin/python"), "-m", __name__, addr, *parts]
    subprocess.run(command, cwd=REPOSITORY, check=True)


def main(addr: str, *parts: str) -> None:
    """Writes each table's rows."""

    with Sender(f"ws::addr={addr};") as sender:
        for table, first, end in (part.split(":") for part in parts):
            rows = workload.arrow(range(int(first), int(end)))
            sender.write(rows, table=table, timestamp="ts", symbols=["sym"])
        if not sender.drain(PATIENCE_SECONDS):
            sys.exit("the copies were not acknowledged")


if __name__ == "__main__":
    main(*sys.argv[1:])
