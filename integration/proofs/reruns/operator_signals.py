"""Signals a real driver just after its rewrite has dropped partitions. Run as a program, it is that driver."""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from pathlib import Path
from typing import NamedTuple

from integration.proofs.reruns.fault_judge import Ending
from integration.proofs.reruns.operator_plan import AFTER_DROP, BATCHES, REPLACE_WHERE, Rewrite
from integration.proofs.reruns.operator_table import OperatorTable, Watch
from tests.harness.processes import Group
from tests.harness.spark import session, shared_settings
from tests.harness.waiting import PATIENCE_SECONDS, eventually

HOLD_SECONDS = 6
"""How long the server is silent after the signal. A driver that does not wait has ended by then."""


class Stop(NamedTuple):
    rewrite: Rewrite
    number: signal.Signals
    whom: str
    """``Python``, ``the JVM``, or ``both``, as from a terminal."""

    def __str__(self) -> str:
        return f"{self.rewrite}: {self.number.name} to {self.whom}"


STOPS = [
    Stop(BATCHES, signal.SIGINT, "both"),
    Stop(BATCHES, signal.SIGTERM, "the JVM"),
    Stop(REPLACE_WHERE, signal.SIGTERM, "Python"),
]


def stopped(stop: Stop, table: OperatorTable, home: Path) -> tuple[Ending, int]:
    """Returns the tables once all of the driver's processes have ended, and the drops that followed the signal."""
    home.mkdir(parents=True)
    released, has_ended = threading.Event(), threading.Event()

    def hold() -> int | None:
        released.wait()
        return 503 if has_ended.is_set() else None  # A dead driver's request must not restore rows.

    with Watch(table, 1, AFTER_DROP, hold) as watch, (home / "driver.log").open("w") as log:
        kind = stop.rewrite.kind
        driver = Group([sys.executable, "-m", __name__, home, watch.addr, table.name, kind], log)

        def is_over() -> bool:
            return driver.leader.poll() is not None and not driver.signal(0)

        try:
            eventually(
                "the drop", lambda: watch.has_struck or is_over(), 2 * PATIENCE_SECONDS, 0.02
            )
            assert watch.has_struck, f"the driver has dropped nothing; see {home}"
            eventually("the gap", lambda: len(table.rows(table.name)) < len(stop.rewrite.old))
            if stop.whom == "both":
                driver.signal(stop.number)
            else:
                jvm = int((home / "jvm.pid").read_text())
                os.kill(driver.leader.pid if stop.whom == "Python" else jvm, stop.number)
            until = time.monotonic() + HOLD_SECONDS
            eventually("the hold's end", lambda: is_over() or time.monotonic() > until)
            if is_over():
                has_ended.set()
            released.set()
            eventually("the driver's end", is_over)
        finally:
            has_ended.set()
            released.set()
            driver.kill()
    rows, kept = table.contents()
    return Ending(rows, kept=kept), watch.drops - 1


def _drive(home: Path, addr: str, table: str, kind: str) -> None:
    """A user's script, which handles no signal."""
    settings = shared_settings() | {
        "spark.ui.enabled": "false",
        "spark.sql.catalog.db": "org.questdbsf.spark.QuestDbCatalog",
        "spark.sql.catalog.db.addr": addr,
    }
    spark = session("stopped", home, settings=settings)
    (home / "jvm.pid").write_text(str(spark._jvm.ProcessHandle.current().pid()))
    if kind == "delete":
        spark.sql(f"DELETE FROM db.{table} WHERE k = 'b'")
    else:
        values = ", ".join(map(repr, REPLACE_WHERE.new))
        rows = spark.sql(
            f"SELECT timestamp_micros(col1) ts, col2 k, bigint(col3) v, bigint(col4) loaded FROM VALUES {values}"
        )
        where = f"k = 'b' AND ts < timestamp_micros({REPLACE_WHERE.times[1]})"
        sink = rows.write.format("questdb-sf").options(addr=addr, allow_truncate="on")
        sink.option("replaceWhere", where).save(table, mode="overwrite")


if __name__ == "__main__":
    _drive(Path(sys.argv[1]), *sys.argv[2:])
