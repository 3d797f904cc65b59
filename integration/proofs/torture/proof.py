"""Damages slots and counts the outcomes.

- `refused`: the reader refused the slot and gave a reason.
- `recovered`: all unacknowledged frames are present.
- `torn`: the tail is damaged or was lost in a power cut; the earlier frames are present.
- `lost_silently`: unacknowledged frames are missing and the loss was not reported.
- `altered`: a frame was never written, is out of order, or gets other symbols; or `slots dump` shows another value.
- `hung`: no answer within 30 s.
- `disagree`: the engine and the Python package differ.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Sequence
from itertools import islice
from pathlib import Path

from integration.proofs.runner import Run
from integration.proofs.torture import damage, readers
from integration.proofs.torture.damage import Fault, Whole
from integration.proofs.torture.readers import Engine, Reading
from questdb_sf import slots
from questdb_sf._engine.jar import jar_path
from questdb_sf.slots._side_files import DICTIONARY, MANIFEST
from tests.harness.reports import REPOSITORY

TESTS = REPOSITORY / "jvm/engine/build/classes/java/test"
RECORDED = REPOSITORY / "jvm/engine/src/test/resources/slots"
COUNTS = ("cases", "refused", "recovered", "torn", "lost_silently", "altered", "hung", "disagree")
GRAVE = ("lost_silently", "altered", "hung", "disagree")
BATCH = 200
USE_EVERY = 40  # every n-th case is also opened for use and read again
SHOWN = 20

Case = tuple[Whole, Fault, Path]


def make_slots(engine: Engine, root: Path) -> list[Whole]:
    """Creates slots of both formats, with one or several segments, trimmed or not, crashed and foreign."""
    shapes = {"one": (3, -1), "one-acked": (3, 0), "three": (8, -1), "trimmed": (9, 4)}
    found = [
        damage.recorded(RECORDED / "ack_watermark", acked=2),
        damage.recorded(RECORDED / "multi_segment", acked=-1),
    ]
    for format in (1, 2):
        made = {}
        for shape, (count, acked) in shapes.items():
            name = f"format-{format}-{shape}"
            engine.make(root, name, format, count, acked)
            made[shape] = damage.whole(root / name, acked)
        found += [
            *made.values(),
            damage.stale_witness(made["one-acked"]),
            damage.after_power_cut(made["trimmed"]),
            damage.begun_anew(made["trimmed"]),
            damage.foreign(made["one-acked" if format == 1 else "trimmed"]),
        ]
    return found


def place(slot: Whole, fault: Fault, directory: Path, originals: Path, copy: bool) -> None:
    """Creates the damaged slot. Intact files are hard links to the originals unless ``copy`` is set."""
    directory.mkdir()
    for name in slot.files:
        if name != fault.file:
            original = originals / slot.name / name
            (shutil.copyfile if copy else os.link)(original, directory / name)
    if fault.file != ".lock":
        (directory / ".lock").touch()
    fault.apply(directory / fault.file)


def judge(slot: Whole, fault: Fault, reading: Reading) -> str:
    """Classifies a reading as one of the outcomes."""
    if reading.verdict == readers.HUNG:
        return "hung"
    if reading.verdict not in (slots.CLEAN, slots.TORN):
        return "refused"
    got = reading.frames
    start = slot.frames.index(got[0]) if got and got[0] in slot.frames else len(slot.frames)
    if slot.frames[start : start + len(got)] != got:
        return "altered"
    waits = slot.frames[slot.acked :]
    if got[len(got) - len(waits) :] == waits:
        return "torn" if reading.verdict == slots.TORN else "recovered"
    begins = not got or start <= slot.acked
    known = MANIFEST in slot.files or (fault.segment and fault.offset >= damage.HEADER_BYTES)
    if not slot.witnessed and not known and (begins or fault.file == slots.WATERMARK):
        return "recovered"  # undetectable without a witness: only the watermark marks the start
    intact = 1 if "^" in fault.what else len(waits)
    short = len(slot.frames) - start - len(got) if got else len(waits)
    cut = not slot.witnessed and "cut" in fault.what
    told = short <= reading.named
    torn = reading.verdict == slots.TORN and short <= intact
    return "torn" if begins and (cut or told or torn) else "lost_silently"


def dumps_truly(slot: Whole, directory: Path) -> bool:
    """Whether every value that ``slots dump`` shows was written, or is a symbol that it calls unknown."""
    for line in slots.dump(directory, rows=True):
        rows = [row for table in line["tables"] for row in table["data"]]
        for got, written in zip(rows, slot.rows[line["crc32c"]], strict=True):
            unknown = {k for k, v in got.items() if isinstance(v, dict) and v.keys() == {"id"}}
            if any(got[key] != value for key, value in written.items() if key not in unknown):
                return False
    return True


class Torture:
    """One run over every ``each``-th case."""

    def __init__(self, engine: Engine, work: Path, each: int) -> None:
        self.counts = Counter(dict.fromkeys(COUNTS, 0))
        self._engine = engine
        self._work = work
        self._each = each
        self._shown = 0

    def run(self) -> None:
        originals = self._work / "originals"
        originals.mkdir()
        whole = make_slots(self._engine, originals)
        for slot in whole:
            (originals / slot.name).mkdir(exist_ok=True)
            for name, data in slot.files.items():
                (originals / slot.name / name).write_bytes(data)
        cases = ((slot, fault) for slot in whole for fault in damage.faults(slot))
        # The few faults of a whole file are each unlike the others, so a sample has them all.
        todo = (c for n, c in enumerate(cases) if n % self._each == 0 or c[1].offset < 0)
        before: list[Case] = []
        answered: list[Reading] = []
        while placed := self._place(list(islice(todo, BATCH)), originals):
            self._engine.ask([f"look {path.parent} {path.name}" for _, _, path in placed])
            # Read the previous batch meanwhile. Slots that the engine holds would be reported as live.
            mine = [readers.python(path) for _, _, path in before]
            answers = list(self._engine.answers(len(placed)))
            self._compare(before, answered, mine)
            before, answered = placed, answers
        self._compare(before, answered, [readers.python(path) for _, _, path in before])

    def _place(self, faults: Sequence[tuple[Whole, Fault]], originals: Path) -> list[Case]:
        if not faults:
            return []
        directory = Path(tempfile.mkdtemp(dir=self._work))
        (directory / ".slot-locks").mkdir()
        cases = []
        for number, (slot, fault) in enumerate(faults):
            path = directory / f"case-{number}"
            place(slot, fault, path, originals, copy=number % USE_EVERY == 0)
            cases.append((slot, fault, path))
        return cases

    def _compare(self, cases: list[Case], answers: list[Reading], mine: list[Reading]) -> None:
        for number, (slot, fault, path) in enumerate(cases):
            # The engine does not answer the cases after one that hung.
            answer = answers[number] if number < len(answers) else Reading(readers.HUNG)
            outcome = judge(slot, fault, answer)
            self._count(outcome, slot, fault, answer, mine[number])
            self.counts["cases"] += 1
            if not answer.agrees(mine[number]):
                self._count("disagree", slot, fault, answer, mine[number])
            if (fault.file == DICTIONARY or number % USE_EVERY == 0) and not dumps_truly(
                slot, path
            ):
                self._count("altered", slot, fault, answer, mine[number])
        self._use(cases[::USE_EVERY], answers[::USE_EVERY])
        if cases:
            shutil.rmtree(cases[0][2].parent)
        if self.counts["cases"] % 10_000 < BATCH:
            print(json.dumps(self.counts), file=sys.stderr, flush=True)

    def _use(self, cases: list[Case], answers: list[Reading]) -> None:
        """Checks that opening a slot for use gives the same frames as inspecting it."""
        for (slot, fault, path), before in zip(cases, answers, strict=False):
            if before.verdict not in (slots.CLEAN, slots.TORN):
                continue
            self._engine.ask([f"open {path.parent} {path.name}"])
            after = next(self._engine.answers(1))
            if after.frames != before.frames or after.verdict not in (slots.CLEAN, before.verdict):
                self._count("lost_silently", slot, fault, before, after)

    def _count(self, what: str, slot: Whole, fault: Fault, one: Reading, other: Reading) -> None:
        self.counts[what] += 1
        if what in GRAVE and self._shown < SHOWN:
            self._shown += 1
            print(f"{what}: {slot.name}/{fault.file} {fault.what}: {one} {other}", file=sys.stderr)


def torture(each: int, classpath: Sequence[Path] | None = None) -> dict[str, int]:
    """Runs every ``each``-th case and returns the counts."""
    memory = Path("/dev/shm")
    place = memory if os.access(memory, os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="torture-", dir=place) as work:
        java = f"{os.environ['JAVA_HOME']}/bin/java" if "JAVA_HOME" in os.environ else "java"
        where = classpath or [TESTS, jar_path()]
        with Engine(java, where, Path(work) / "engine.log") as engine:
            run = Torture(engine, Path(work), each)
            run.run()
            return dict(run.counts)


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--each", type=int, default=1, help="run only every n-th case")
    parser.add_argument(
        "--classpath", help="class path of the engine and its tests (default: the build output)"
    )


def prove(run: Run) -> None:
    run.verdict.none_of(*GRAVE)
    given = run.options.classpath
    where = [Path(part) for part in given.split(os.pathsep)] if given else None
    run.verdict.add(torture(run.options.each, where))
