"""The parts of the benchmark that decide what it reports. No test here measures a time."""

import shutil
from functools import partial
from pathlib import Path

import pytest
import questdb

from integration.bench import picture, report, run, shapes, source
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
            Sender(conf, sql_path="off") as sender,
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


def test_a_comparison_of_rates_has_each_sides_cpu_time_for_a_million_rows() -> None:
    ours = [Sample(500_000, 1, cpu, 0.25) for cpu in (1, 2, 9)]
    assert Comparison.of_rates(ours, [Sample(2_000_000, 1, 6, 8)] * 3).cpu == ((4, 0.5), (3, 4))


@pytest.mark.parametrize(("java", "lead"), [(3, 3), (5, 4)])
def test_a_shape_is_compared_with_the_faster_client(java: int, lead: int) -> None:
    seconds = {"sink": 1, "released": 4, "java": java}
    contenders = {name: partial(Sample, 60, taken) for name, taken in seconds.items()}
    found = shapes.race(contenders, ["client", "released"], rounds=1)
    assert (found["client"].value, found["released"].value) == (lead, 4)


def test_a_rate_must_reach_its_bar_and_a_time_must_stay_below(tmp_path: Path) -> None:
    twice = Comparison([1, 4, 2, 30, 3], [1, 2, 1, 3, 1])
    assert (twice.value, twice.spread) == (2, (2, 3))
    results = dict.fromkeys(BARS, twice)
    shown = report.rows_of(results)
    rows = [line.split("|") for line in report.table(shown).splitlines()[2:]]
    assert [row[1].strip("` ") for row in rows if row[-2].strip() == "missed"] == [
        "default_vs_jdbc",
        "database_vs_jdbc",
        "batch_vs_released",
        "books_vs_released",
        "warm_keys_vs_by_hand",
        "kafka_shape_vs_java",
        "arrow_vs_released",
        "read_vs_jdbc",
        "small_batch_vs_noop",
        "many_tasks_vs_noop",
        "exact_small_vs_direct",
        "exact_large_vs_direct",
        "exact_tasks_vs_direct",
        "exact_bulk_vs_direct",
        "warm_keys_vs_unchecked",
        "upsert_vs_unchecked",
        "server_cpu_32_vs_2",
        "group_vs_query",
        "replace_100_vs_10",
        "merge_vs_delta",
        "merge_keys_vs_delta",
        "read_day_bytes",
        "join_bytes",
    ]
    picture.draw(shown, tmp_path / "bench.svg")
    assert (tmp_path / "bench.svg").read_text().count("missed") == 23


def test_the_readme_names_the_closest_rival_and_no_difference_within_the_spread() -> None:
    results = dict.fromkeys(BARS, Comparison([3e6], [1e6]))
    results["default_vs_released"] = Comparison([0.5e6], [1e6])
    results["read_vs_jdbc"] = Comparison([0.8e6, 0.9e6, 1.2e6, 1.3e6, 1.4e6], [1e6] * 5)
    write, read = report.headlines(report.rows_of(results)).splitlines()
    assert "500,000 rows/s, 3.0 times as fast as Spark's JDBC sink" in write
    assert "2.0 times as slow as QuestDB's Python client" in write
    assert "about as fast as Spark's JDBC source" in read


def test_users_get_plain_names_and_see_where_we_are_slower(tmp_path: Path) -> None:
    shutil.copytree(REPOSITORY / "docs", tmp_path / "docs")
    shutil.copy(REPOSITORY / "README.md", tmp_path)
    results = dict.fromkeys(report.PUBLISHED, Comparison([3e6], [1e6]))
    results["default_vs_jdbc"] = Comparison([3e6], [2e6])
    results["exact_small_vs_direct"] = Comparison([8], [2])
    run.write(results, "SETTING", tmp_path)
    users, contributors = (
        report.parts(tmp_path / "docs" / name)[1]
        for name in ("performance.md", "internals/benchmarks.md")
    )
    cells = [[cell.strip() for cell in line.split("|")[2:-1]] for line in users.splitlines()]
    assert cells[2] == ["3,000,000 rows/s", "Spark's JDBC sink", "1.5 times as fast"]
    assert ["8.0 ms", "the same with `atomic=off`", "**4.0 times as slow**"] in cells
    assert "SETTING" in users
    assert [key for key in BARS if key in users] == []
    assert {key for key in BARS if f"`{key}`" in contributors} == set(report.PUBLISHED)


def test_a_run_measures_the_published_keys_unless_all_are_wanted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(run.servers, "kind", lambda: "real")
    monkeypatch.setattr(run.servers, "scriptable", lambda: False)
    assert run.arguments(["--write"])[0].only == list(report.PUBLISHED)
    assert run.arguments(["--all"])[0].only == list(BARS)


def test_the_rows_of_a_local_day_fill_it() -> None:
    times = source.whole_day(24, hours_ahead=1)["ts"].to_pylist()
    assert [time.hour for time in times] == [23, *range(23)]
    assert times[-1].date().isoformat() == source.DAY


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


@pytest.mark.parametrize(
    "given",
    [
        "--only speed",
        "--quik",
        "--write --quick",
        "--write --only join_bytes",
        "--write --all",
        "--jmh --profile",
    ],
)
def test_options_that_make_no_sense_are_refused(given: str) -> None:
    with pytest.raises(SystemExit):
        run.arguments(given.split())
