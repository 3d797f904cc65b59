"""A repair writes what the stream would have written, or nothing."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import dead_letters
from questdb_sf.errors import QuestDBSfError
from tests.harness.server import ServerProcess
from tests.harness.spark import keyed, time_zone
from tests.spark.monitoring.test_losses import ONCE, Sites

pytestmark = [pytest.mark.spark, pytest.mark.filterwarnings("ignore::UserWarning")]

BAD = 2**40 + 1


@pytest.fixture
def sites(spark: Any, server: ServerProcess, tmp_path: Path) -> Iterator[Sites]:
    with time_zone(spark, "Asia/Kolkata"):
        made = Sites(spark, server, tmp_path)
        made.options = keyed(server.addr, tmp_path, "ack", column_types="v INT")
        made.options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(tmp_path / "dlq")}
        yield made


def whole(sites: Sites, columns: str = "*") -> set[tuple[Any, ...]]:
    sites.server.settle("t")
    return set(map(tuple, sites.server.sql(f"SELECT {columns} FROM t")))


def replay(sites: Sites, corrected: int, replace: bool = False) -> None:
    for file in (sites.work / "dlq").glob("*.jsonl"):
        file.write_text(file.read_text().replace(str(BAD), str(corrected)))
    dead_letters.replay(sites.work / "dlq", sites.server.addr, replace=replace)


def test_rows_keep_their_files_and_folders_and_survivors_their_random_values(sites: Sites) -> None:
    sites.schema = sites.schema.removesuffix(", site STRING")
    sites.columns = ["*", "input_file_name() f", "input_file_block_length() n"]
    sites.columns += ["_metadata.file_path p", "uuid() trace", "current_timestamp() seen"]
    sites.add("A12", (1, 1, 10))
    sites.add("007", (1, 2, 20), (2, 3, 21))
    sites.add("010", (1, 2, 30), (3, 4, 31), (3, 5, 32))
    sites.run()
    before = whole(sites, "ts, id, v, site, f, n, p")
    sites.keep("id = 1 OR id = 4")
    survivors = whole(sites)
    shutil.rmtree(sites.source / "site=A12")
    os.utime(next(sites.source.glob("site=007/*")))
    with pytest.warns(
        UserWarning, match=r"(1 of the files .*site=007|\[seen, trace\]).*\[REPAIR_MAY_DIFFER\]"
    ) as warned:
        sites.repair(1)
    assert [one.category for one in warned].count(UserWarning) == 2
    assert whole(sites, "ts, id, v, site, f, n, p") == before
    assert survivors < whole(sites)


def test_rows_that_cannot_be_computed_again_are_refused(sites: Sites) -> None:
    sites.add("007", (1, 1, 10))
    sites.run()
    before = whole(sites)
    (now,) = sites.spark.sql("SELECT unix_micros(now())").first()
    with pytest.raises(QuestDBSfError, match="keep other rows"):
        sites.repair(0, f"unix_micros(now()) < {now}")
    sites.columns = ["ts", "xxhash64(uuid()) id", "v", "day", "site"]
    with pytest.raises(QuestDBSfError, match="a key differs"):
        sites.repair(0)
    sites.schema = sites.schema.removesuffix(", site STRING")
    sites.add("A12", (2, 1, 10))  # by its time, this file waited while the stream ran
    with pytest.raises(QuestDBSfError, match="'site' as INT or as STRING"):
        sites.repair(0)
    sites.schema, sites.columns = Sites.schema, ["*"]
    sites.repair(0)
    assert whole(sites) == before


@pytest.mark.parametrize("form", ["messages", "deleted letters"])
def test_the_rows_of_replayed_letters_stay(sites: Sites, form: str) -> None:
    sites.options = {name: value for name, value in (sites.options | ONCE).items() if value}
    sites.columns = ["*", "uuid() trace"]
    if form == "messages":
        sites.columns = ["to_json(array(struct(ts), struct(ts))) m", "id", "v", "day", "site"]
        sites.options |= {"json_column": "m", "json_rows": "$", "json_schema": "ts TIMESTAMP"}
    sites.add("oslo", *[(hour, 1, v) for hour in (1, 2, 3) for v in (5, 6, BAD)])
    sites.run()
    expected = sites.stored()
    # The three times lose no row, one row and all rows.
    sites.keep("ts < '2026-01-04T20:00' OR (ts < '2026-01-04T21:00' AND v = 6)")
    lost = expected - sites.stored()
    if form == "deleted letters":
        replay(sites, 7)
        shutil.rmtree(sites.work / "dlq")
    else:
        replay(sites, 5)  # only its id tells this row from a lost one
    expected, survivors = sites.stored() + lost, whole(sites)
    assert expected.total() == (18 if form == "messages" else 9)
    sites.repair(0)
    assert sites.stored() == expected
    assert survivors < whole(sites)


def test_survivors_are_not_replaced_from_a_changed_input(sites: Sites) -> None:
    sites.options = keyed(sites.server.addr, sites.work, "ack", **ONCE)
    sites.add("oslo", (1, 1, 10), (1, 2, 20))
    sites.run()
    sites.keep("id = 1")
    before = whole(sites)
    sites.columns = ["ts", "id", "v + 1 v", "day", "site"]
    with pytest.raises(QuestDBSfError, match="unknown which rows are lost"):
        sites.repair(0)
    assert whole(sites) == before


def test_columns_that_cannot_be_recomputed_are_named_and_never_decide_what_is_lost(
    sites: Sites,
) -> None:
    sites.options = keyed(sites.server.addr, sites.work, "ack", **ONCE)
    sites.columns = ["*", "concat('old', v) name", "1 run"]
    sites.add("oslo", (1, 1, 10), (2, 2, 20), (2, 3, 21), (2, 3, 21), (3, 4, 30), (4, 5, 40))
    sites.add("oslo", (4, 5, 41))
    sites.run()
    expected = sites.stored()
    sites.keep("id < 3 OR v = 41")
    survivors = whole(sites)
    # The last timestamp has lost one of two rows that differ only in the changed columns.
    sites.columns = ["ts", "id", "v + 1 v", "day", "site", "concat('new', v) name", "2 run"]
    with pytest.raises(QuestDBSfError, match=r"at 1 timestamps .* \[name, run, v\]"):
        sites.repair(0)
    assert whole(sites) == survivors
    sites.columns[2] = "v"
    with pytest.warns(UserWarning, match=r"\[name, run\].*\[REPAIR_MAY_DIFFER\]"):
        sites.repair(0)
    assert sites.stored() == expected
    assert survivors < whole(sites)


def test_an_older_row_with_its_keys_does_not_replace_a_replayed_letter(sites: Sites) -> None:
    sites.add("oslo", (1, 1, 10), (1, 1, BAD), (2, 2, 20))
    sites.run()
    replay(sites, 11, replace=True)
    before = whole(sites)
    sites.keep("id = 1")
    with pytest.raises(QuestDBSfError, match="replayed dead letter"):
        sites.repair(0)
    assert whole(sites) < before
    for file in (sites.work / "dlq").glob("*.replayed"):
        file.rename(file.with_suffix(""))
    sites.repair(0)
    (sites.work / "dlq/.sent").unlink()
    replay(sites, 11, replace=True)
    assert whole(sites) == before
