"""The first job's view is right after each event that its page names, and the page's recipes work."""

from __future__ import annotations

import json
import re
import sys
import textwrap
from typing import Any

import pytest

from questdb_sf import dead_letters
from questdb_sf.errors import DeliveryError
from tests.harness.healthy import healthy
from tests.harness.pages import ANY_BLOCK, block
from tests.harness.server import REPOSITORY

pytestmark = pytest.mark.spark

SCRIPT = (REPOSITORY / "examples/first_job.py").read_text(encoding="utf-8")
PAGE = REPOSITORY / "docs/job.md"
START, FEBRUARY = 1_767_225_600, 31 * 86_400
MINUTES = f"""SELECT "at"::LONG / 1000000 - {START} AS second, city, open, high, low, close, rides
    FROM ride_minutes ORDER BY second, rides"""


def ride(second: int, fare: Any, city: str | None = "Lyon", **more: Any) -> str:
    return json.dumps({"at": START + second, "city": city, "fare": fare, **more})


@pytest.fixture
def run(spark):
    def run(script: str = SCRIPT, *excused: str) -> dict[str, Any]:
        names = {"__name__": "__main__"}
        with healthy(spark, script, *excused):
            exec(script, names)
        return names

    return run


def test_the_job_has_at_most_40_lines_of_code():
    code = SCRIPT.split('"""', 2)[2]
    assert len(re.findall(r"^ *[^#\s]", code, re.MULTILINE)) <= 40


def test_the_example_of_prepare_gives_the_rows_that_it_shows(run, server, tmp_path):
    page = (REPOSITORY / "docs/views.md").read_text(encoding="utf-8")
    page = page.partition("\n## Prepare a table")[2].partition("\n## ")[0]
    program = "".join(text for language, text in ANY_BLOCK.findall(page) if language == "python")
    for folder in ("rides-in", "from-files"):
        program = program.replace(folder, str(tmp_path / folder))
    (tmp_path / "rides-in").mkdir()
    first, late = re.findall(r"```json\n(.*?)```", page, re.DOTALL)

    for rides, messages in ((2, first), (3, late)):
        (tmp_path / f"rides-in/{rides}.json").write_text(messages)
        run(program.replace("localhost:9000", server.addr))
        (row,) = server.sql("SELECT * FROM ride_minutes")
        assert row[-1] == rides
        assert f"| {' | '.join(map(str, row))} |" in page


def test_the_view_follows_late_input_a_repeated_batch_a_repair_and_a_replay(
    run, spark, server, monkeypatch, tmp_path
):
    places = {name: tmp_path / name for name in ("rides-in", "from-files")}
    incoming, state = places.values()
    checkpoint = state / "checkpoints/rides"
    words = [*block(PAGE, "--files").split()[1:], "--addr", server.addr, "partition_by=MONTH"]
    monkeypatch.setattr(sys, "argv", [str(places.get(word, word)) for word in words])
    incoming.mkdir()

    skip = textwrap.indent(block(REPOSITORY / "docs/sources.md", "heartbeat"), "    ")
    filtered = SCRIPT.replace("    if repair:\n", f"{skip}    if repair:\n")
    run()
    assert server.sql(MINUTES) == []
    assert server.sql("SELECT partitionBy FROM tables() WHERE table_name = 'rides'") == [["MONTH"]]

    heartbeat = json.dumps({"type": "heartbeat"})
    bad = [ride(0, "1,5"), heartbeat + ride(0, 7)]
    good = [ride(FEBRUARY, 2), ride(5, 3), ride(5, 3), ride(9, 8), ride(10, None), ride(6, 1, None)]
    (incoming / "1").write_text("\n".join([*good, heartbeat, *bad]))
    run(filtered, "DEAD_LETTERS_WRITTEN")
    no_city, newest = [0, None, 1, 1, 1, 1, 1], [FEBRUARY, "Lyon", 2, 2, 2, 2, 1]
    assert server.sql(MINUTES) == [no_city, [0, "Lyon", 3, 8, 3, 8, 4], newest]

    for file in (checkpoint / "commits").glob("*0*"):
        file.unlink()
    late = [ride(1, None), ride(2, 4), ride(59, 5, tip=1)]
    (incoming / "2").write_text("\n".join(late))
    with_tip = filtered.replace("fare DOUBLE", "fare DOUBLE, tip DOUBLE")
    tips = '"tips": "SELECT at, sum(tip) tip FROM rides SAMPLE BY 1d", '
    run(with_tip.replace("VIEWS = {", f"VIEWS = {{{tips}"), "DEAD_LETTERS_WRITTEN")
    assert server.sql(MINUTES) == [no_city, [0, "Lyon", 4, 8, 3, 5, 7], newest]
    assert server.sql("SELECT sum(tip) FROM tips") == [[1]]
    letters = dead_letters.find(state / "letters")
    saved = [letter["row"]["value"] for file in letters for letter in dead_letters.show(file)]
    assert sorted(saved) == sorted(bad)

    # As after a restored backup, the view is valid and matches a table that lacks a ride.
    for view in ("ride_minutes", "tips"):
        server.sql(f"DROP MATERIALIZED VIEW {view}")
    server.sql("ALTER TABLE rides DROP PARTITION LIST '2026-02'")
    server.await_applied("rides")
    run(with_tip)
    assert newest not in server.sql(MINUTES)
    alarm_file = tmp_path / "lost.json"
    alarm_file.write_text(json.dumps({"batch": 0, "offsets": [None]}))
    with monkeypatch.context() as patch:
        patch.setattr(sys, "argv", [*sys.argv, "--repair", str(alarm_file)])
        run(with_tip, "DEAD_LETTERS_WRITTEN", "DELETED_ROWS_MAY_RETURN")

    for file in (state / "letters").glob("*.jsonl"):
        file.write_text(file.read_text().replace("1,5", "1.5"))
    outcomes = dead_letters.replay(state / "letters", server.addr)
    assert sum(len(outcome.left) for outcome in outcomes) == 1, outcomes
    server.await_applied("rides")
    run(with_tip.replace("VIEWS = {", f"VIEWS = {{{block(PAGE, 'ride_days')}"))
    assert server.sql(MINUTES) == [no_city, [0, "Lyon", 1.5, 8, 1.5, 5, 8], newest]
    assert server.sql("SELECT total FROM ride_days ORDER BY total") == [[1], [2], [24.5]]

    # The page's batch work leaves the stream's rows alone, and the views follow it.
    history = "VALUES (TIMESTAMP '2025-06-01 12:00:00', 'Lyon', 4D), (TIMESTAMP '2025-07-01 12:00:00', 'Nice', 9D)"
    past = spark.sql(history).toDF("at", "city", "fare").selectExpr("*", "double(NULL) tip")
    past.write.parquet(str(tmp_path / "history"))
    work = block(PAGE, "DELETE FROM").replace("localhost:9000", server.addr)
    for folder in ("history", "minutes"):
        work = work.replace(f'"{folder}"', repr(str(tmp_path / folder)))
    work = work.replace(
        "catalog=", 'catalog_name="of_job", catalog='
    )  # the session outlives this test
    run(work.replace("questdb.", "of_job."))
    totals = "SELECT city, sum(total) FROM ride_days WHERE city != NULL ORDER BY city"
    assert server.sql(totals) == [["Lyon", 34.5], ["Rhone", 34.5]]
    assert spark.read.csv(str(tmp_path / "minutes"), header=True).count() == 7

    (incoming / "2").write_text(ride(3, 1))
    with pytest.raises(DeliveryError, match="rides-in/2"):
        run(with_tip)


def test_the_backfill_of_a_kafka_table_keeps_each_row_once(run, spark, server):
    server.sql(
        'CREATE TABLE of_kafka ("at" TIMESTAMP, city SYMBOL, topic SYMBOL, "partition" INT, "offset" LONG)'
        ' TIMESTAMP("at") PARTITION BY DAY WAL DEDUP UPSERT KEYS("at", topic, "partition", "offset")'
    )
    catalog = f"backfill_{server.port}"
    spark.conf.set(f"spark.sql.catalog.{catalog}.addr", server.addr)
    spark.conf.set(f"spark.sql.catalog.{catalog}", "org.questdbsf.spark.QuestDbCatalog")
    recipe = block(PAGE, "def backfill").partition("\n\n\n")[0]
    backfill = run(recipe.replace("questdb.rides", f"{catalog}.of_kafka"))["backfill"]
    for city in ("Lyon", "Nice", "Lyon"):
        backfill(spark.range(2).selectExpr("TIMESTAMP '2025-06-01' AS at", f"'{city}' AS city"))
    server.await_applied("of_kafka")
    assert server.sql("SELECT city, count() FROM of_kafka ORDER BY 1") == [["Lyon", 2], ["Nice", 2]]
