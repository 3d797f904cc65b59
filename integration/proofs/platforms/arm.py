"""Runs a ``store`` stream on ARM, and exchanges slots between ARM and this machine.

On an ARM machine nothing is emulated, and both sides of an exchange are that machine.
"""

from __future__ import annotations

import platform
from functools import partial

from integration.proofs.platforms import arm_sender, arm_stream
from integration.proofs.platforms.arm_sender import DRAINED, RESUMED, table_of
from integration.proofs.platforms.proof import check
from integration.proofs.platforms.qemu import Runtime, arm_runtime
from integration.proofs.runner import Run
from tests.harness import class_archives, ways
from tests.harness.processes import Group
from tests.harness.relay import Relay
from tests.harness.sending import START
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

ARM = ("aarch64", "arm64")
TIMEOUT_SECONDS = 1800
CLI = "questdb_sf.cli"


def prove(run: Run) -> None:
    class_archives.use_in_children()
    emulated = run.verdict.figures["arm_emulated"] = platform.machine() not in ARM
    native = Runtime()
    arm = arm_runtime(run.work) if emulated else native
    server = run.server()
    for name, test in (
        ("slots from ARM", partial(exchange, run, server, "from_arm", arm, native)),
        ("slots to ARM", partial(exchange, run, server, "to_arm", native, arm)),
        ("a store stream", partial(stream, run, server, arm)),
    ):
        check(run, "arm", name, test)


def stream(run: Run, server: ServerProcess, arm: Runtime) -> None:
    """Only the JVM is ARM's, because PySpark's Python handles no row that is written."""
    runtime = Runtime(environment=arm.environment)
    job = Program(run, "stream", runtime, arm_stream.__name__, server.port, run.work / "stream")
    job.await_success()
    assert job.ran_on_arm(), job.output()
    _compare(server, arm_stream.TABLE, arm_stream.COLUMNS, arm_stream.ROWS, START)


def exchange(run: Run, server: ServerProcess, name: str, first: Runtime, second: Runtime) -> None:
    """``first`` is killed with two full slots. ``second`` resumes one with ``Sender``, and drains one by command."""
    sf_dir, relay = run.work / name, run.enter_context(Relay(server))
    tables = [
        (table_of(sf_dir / slot, api), columns, writers * arm_sender.ROWS)
        for slot, writers in ((RESUMED, 2), (DRAINED, 1))
        for api, columns in arm_sender.COLUMNS.items()
    ]
    for table, columns, _ in tables:
        ways.create(server, table, columns)

    owner = Program(run, f"{name}-leave", first, arm_sender.__name__, "leave", relay.addr, sf_dir)
    owner.await_step("written")
    assert len(list((sf_dir / DRAINED).glob("*.sfa"))) > 2
    heir = Program(run, f"{name}-resume", second, arm_sender.__name__, "resume", relay.addr, sf_dir)
    heir.await_step("refused")
    assert owner.ran_on_arm() or heir.ran_on_arm()
    owner.kill()
    Program(run, f"{name}-verify", second, CLI, "slots", "verify", sf_dir).await_success()
    heir.proceed()
    heir.await_step("written")

    relay.open()
    heir.proceed()
    heir.await_success()
    drain = ("slots", "drain", sf_dir / DRAINED, f"--connect-string=ws::addr={relay.addr};")
    Program(run, f"{name}-drain", second, CLI, *drain).await_success()
    for table, columns, rows in tables:
        _compare(server, table, columns, rows, 0)


def _compare(
    server: ServerProcess, table: str, columns: ways.Columns, rows: int, first_micros: int
) -> None:
    wrong = ways.differences(server, table, columns, rows)
    assert not wrong, f"{table}: {wrong}"
    server.assert_rows(
        table, "n, ts::timestamp::long", ((n, first_micros + n) for n in range(rows))
    )


class Program(Group):
    """A Python module that runs with its output in ``NAME.log``, at most until the run ends."""

    def __init__(self, run: Run, name: str, runtime: Runtime, *words: object) -> None:
        self._log = run.work / f"{name}.log"
        with self._log.open("wb") as log:
            super().__init__([runtime.python, "-m", *map(str, words)], log, runtime.environment)
        run.callback(lambda: self.signal(0) and self.kill())

    def output(self) -> str:
        return self._log.read_text(errors="replace")

    def ran_on_arm(self) -> bool:
        return any(f" on {machine}\n" in self.output() for machine in ARM)

    def await_step(self, step: str) -> None:
        def reached() -> bool:
            assert self.leader.poll() is None, f"{self._log}: {self.output()[-2000:]}"
            return f"{step} on " in self.output()

        eventually(f"{self._log} says {step}", reached, TIMEOUT_SECONDS)

    def proceed(self) -> None:
        self.leader.stdin.write(b"\n")
        self.leader.stdin.flush()

    def await_success(self) -> None:
        status = self.leader.wait(TIMEOUT_SECONDS)
        self.kill()
        assert status == 0, f"{self._log}: {self.output()[-2000:]}"
