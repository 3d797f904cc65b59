"""The verdict of ``make soak`` can fail. The run itself is in no tier."""

import subprocess
from collections import Counter
from pathlib import Path

import pytest

from integration.proofs import runner
from integration.proofs.soak import growth, proof
from integration.proofs.soak.faults import FAULTS, plan
from integration.proofs.soak.footprint import JVM_OPTIONS, Footprint
from integration.proofs.soak.growth import DESCRIPTOR_ALLOWANCE, HEAP_ALLOWANCE
from integration.proofs.verdict import Verdict
from integration.proofs.workload import Comparison, row

ROWS = [list(row(number).values()) for number in range(10)]
LEAK = """
public class Leak {
  public static void main(String[] arguments) throws Exception {
    var kept = new java.util.ArrayList<Object>();
    for (int command = 0; command >= 0; command = System.in.read()) {
      for (int i = 0; i < 20 && command > 0; i++) {
        kept.add(new byte[1 << 20]);
        kept.add(new java.io.FileInputStream(arguments[0]));
      }
      if (command == 'g') {
        for (Object one : kept) {
          if (one instanceof AutoCloseable file) file.close();
        }
        kept.clear();
      }
      System.out.println(kept.size());
    }
  }
}
"""


class Table:
    def __init__(self, rows):
        self.rows = rows

    def count(self, table):
        return len(self.rows)

    def sql(self, query):
        return [["ts"]] if "designatedTimestamp" in query else self.rows


def held(heap=0, descriptors=0, pid=1):
    return Footprint(pid, Counter(bytes=1000 + heap), Counter(socket=50 + descriptors))


def failures(rows=ROWS, keyed=True, committed=10, early=None, late=None):
    """Each figure over its bar, and under ``problems`` any other failure."""
    verdict = Verdict()
    proof.enter(verdict, Comparison.of(Table(rows), "t", range(10), committed), keyed)
    growth.enter(verdict, {"executor": early or held()}, {"executor": late or held()})
    keys = [problem.split()[0] for problem in verdict.problems()]
    return {key if key in verdict.figures else "problems": verdict.figures.get(key) for key in keys}


@pytest.mark.parametrize(
    ("seen", "expected"),
    [
        ({}, {}),
        ({"rows": ROWS[1:]}, {"lost": 1}),
        ({"rows": []}, {"lost": 10}),
        ({"rows": ROWS[:7], "committed": 8}, {"lost": 1}),
        ({"rows": [*ROWS[:9], [9, "other", *ROWS[9][2:]]]}, {"altered": 1}),
        ({"rows": [*ROWS, list(row(10).values())]}, {"altered": 1}),
        ({"rows": [*ROWS, ROWS[0]]}, {"unexpected_duplicates": 1}),
        ({"rows": [*ROWS, ROWS[0]], "keyed": False}, {}),
        ({"late": held(HEAP_ALLOWANCE, DESCRIPTOR_ALLOWANCE)}, {}),
        ({"late": held(-500, -20)}, {}),
        ({"late": held(heap=HEAP_ALLOWANCE + 3)}, {"heap_growth": 3}),
        ({"late": held(descriptors=DESCRIPTOR_ALLOWANCE + 2)}, {"descriptor_growth": 2}),
    ],
)
def test_the_verdict(seen, expected):
    assert failures(**seen) == expected


def test_a_run_that_shows_nothing_fails():
    assert list(failures(rows=[], committed=0)) == ["problems"]
    assert list(failures(late=held(pid=2))) == ["problems"]
    growth.enter(unmeasured := Verdict(), {}, {})
    assert unmeasured.problems()


def test_work_in_progress_is_not_growth():
    assert Footprint.least([held(9, 1), held(2, 7)]) == held(2, 1)


def test_a_leak_in_a_jvm_is_found_and_garbage_is_not(tmp_path: Path):
    source = tmp_path / "Leak.java"
    source.write_text(LEAK)
    command = ["java", *JVM_OPTIONS, str(source), str(source)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as jvm:

        def after(order: bytes) -> Footprint:
            jvm.stdin.write(order)
            assert jvm.stdout.readline()
            return Footprint.of(jvm.pid)

        early, garbage, leak = after(b""), after(b"g"), after(b"k")
    assert failures(early=early, late=garbage) == {}
    assert list(failures(early=early, late=leak)) == ["heap_growth", "descriptor_growth"]


def test_a_seed_repeats_its_faults_and_each_round_has_every_kind():
    assert plan(1, 40) == plan(1, 40) != plan(2, 40)
    assert Counter(plan(1, 5 * len(FAULTS))) == dict.fromkeys(FAULTS, 5)


def test_a_machine_without_the_tools_is_refused(tmp_path: Path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("SERVER", "testserver")
    with pytest.raises(SystemExit, match="2"):
        runner.main(["soak", "--minutes", "1"])
