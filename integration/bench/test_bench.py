"""The parts of the benchmark that decide what it reports. No test here measures a time."""

import shutil
from collections.abc import Iterable
from pathlib import Path

import pytest
import questdb

from integration.bench import picture, report, run, source
from integration.bench.ack_server import ack_server
from integration.bench.bars import BARS
from integration.bench.rounds import Comparison, Sample, WrongCount, check_rows, interleave
from questdb_sf import Sender
from tests.harness.server import REPOSITORY


def test_the_server_counts_the_rows_of_both_clients_behind_long_dictionaries(
    tmp_path: Path,
) -> None:
    data = source.trades(100_001, source.MANY_SYMBOLS)
    with ack_server() as server:
        conf = f"ws::addr={server.addr};"
        with (
            Sender(conf) as sender,
            questdb.QuestDB.from_conf(f"{conf}query_pool_min=0;") as client,
        ):
            sender.write(data, table="ours", timestamp="ts", symbols=source.SYMBOLS)
            assert sender.drain(60)
            client.dataframe(data.slice(7), table_name="theirs", at="ts", symbols=source.SYMBOLS)
        counts = [server.received(table).rows for table in ("ours", "theirs", "other")]
    assert counts == [100_001, 99_994, 0]


@pytest.mark.parametrize("found", [9, 11])
def test_a_wrong_count_fails(found: int) -> None:
    with pytest.raises(WrongCount):
        check_rows("it", found, 10)


def test_contenders_take_turns_and_the_warm_up_does_not_count() -> None:
    turns: list[str] = []

    def turn(name: str) -> Sample:
        turns.append(name)
        return Sample(len(turns), 1)

    samples = interleave({"a": lambda: turn("a"), "b": lambda: turn("b")}, warm_up=1, rounds=2)
    assert "".join(turns) == "abbaab"
    assert Comparison.of_rates(samples["a"], samples["b"]) == Comparison([4, 5], [3, 6])


def test_a_rate_must_reach_its_bar_and_a_time_must_stay_below(tmp_path: Path) -> None:
    twice = Comparison([1, 4, 2, 30, 3], [1, 2, 1, 3, 1])
    assert (twice.value, twice.spread) == (2, (2, 3))
    results = dict.fromkeys(BARS, twice)
    shown = report.rows_of(results)
    rows = [line.split("|") for line in report.table(shown).splitlines()[2:]]
    assert [row[1].strip("` ") for row in rows if row[-2].strip() == "missed"] == [
        "database_vs_jdbc",
        "batch_vs_released",
        "kafka_shape_vs_java",
        "arrow_vs_released",
        "read_vs_jdbc",
        "small_batch_vs_noop",
        "many_tasks_vs_noop",
        "server_cpu_32_vs_2",
        "group_vs_query",
        "replace_100_vs_10",
        "read_day_bytes",
        "join_bytes",
    ]
    picture.draw(shown, tmp_path / "bench.svg")
    assert (tmp_path / "bench.svg").read_text().count("missed") == 12


def test_the_readme_names_the_fastest_rival_and_no_difference_within_the_spread() -> None:
    results = dict.fromkeys(BARS, Comparison([3e6], [1e6]))
    results["database_vs_released"] = Comparison([2e6], [1e6])
    results["read_vs_jdbc"] = Comparison([0.8e6, 0.9e6, 1.2e6, 1.3e6, 1.4e6], [1e6] * 5)
    write, read = report.headlines(report.rows_of(results)).splitlines()
    assert "2.0 times as fast as QuestDB's Python client" in write
    assert "about as fast as Spark's JDBC source" in read


def test_writing_some_keys_keeps_the_other_figures_and_names_each_run(tmp_path: Path) -> None:
    (tmp_path / "docs/images").mkdir(parents=True)
    page, readme = (tmp_path / name for name in ("docs/performance.md", "README.md"))
    for copy in (page, readme):
        shutil.copy(REPOSITORY / copy.relative_to(tmp_path), copy)

    def write(keys: Iterable[str], ratio: float, setting: str) -> tuple[list[str], list[str]]:
        run.write(dict.fromkeys(keys, Comparison([ratio], [1])), setting, tmp_path)
        _, table, *settings = report.parts(page)[1].strip().split("\n\n")
        return [line.split("|")[5].strip() for line in table.splitlines()[2:]], settings

    *others, second_last, last = BARS
    assert write(BARS, 2, "A.\nA.") == (["2.00"] * len(BARS), ["A.\nA."])
    headlines = readme.read_bytes()
    write([second_last, last], 3, "B.")
    ratios, (first, second, third) = write([last], 4, "C.")
    assert ratios == ["2.00"] * len(others) + ["3.00", "4.00"]
    assert first == "A.\nA."
    assert (second_last in second, last in second, second[-2:]) == (True, False, "B.")
    assert (second_last in third, last in third, third[-2:]) == (False, True, "C.")
    assert readme.read_bytes() == headlines
    drawn = (tmp_path / "docs/images/bench.svg").read_text(encoding="utf-8")
    assert (drawn.count("2.00  (goal"), drawn.count("4.00  (goal")) == (len(others), 1)
    assert write(BARS, 5, "D.")[1] == ["D."]


def test_each_bar_has_one_case() -> None:
    assert sorted(key for keys in run.CASES.values() for key in keys) == sorted(BARS)


@pytest.mark.parametrize("name", ["README.md", "docs/performance.md"])
def test_writing_replaces_only_the_figures(name: str, tmp_path: Path) -> None:
    page, original = tmp_path / "page.md", (REPOSITORY / name).read_text(encoding="utf-8")
    page.write_text(original, encoding="utf-8")
    report.rewrite(page, "FIRST")
    report.rewrite(page, "SECOND")
    before, after = page.read_text(encoding="utf-8").split("SECOND\n\n")
    assert original.startswith(before) and original.endswith(after)


def test_arguments_of_jmh_select_it() -> None:
    chosen, rest = run.arguments(["--long", "AppendBench", "-p", "size=64"])
    assert (chosen.jmh, chosen.long, rest) == (True, True, ["AppendBench", "-p", "size=64"])
    assert not run.arguments(["--long"])[0].jmh


@pytest.mark.parametrize("given", ["--only speed", "--quik", "--write --quick", "--jmh --profile"])
def test_options_that_make_no_sense_are_refused(given: str) -> None:
    with pytest.raises(SystemExit):
        run.arguments(given.split())
