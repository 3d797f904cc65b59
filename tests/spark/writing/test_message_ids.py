"""``exactly_once`` gives lasting ids to JSON messages, and to rows that Spark cannot sort."""

import json
import shutil
from collections import Counter

import pytest

from questdb_sf import dead_letters
from tests.spark.monitoring.test_losses import Sites
from tests.spark.writing.test_exactly_once import Job

pytestmark = pytest.mark.spark

JSON = {"json_column": "m", "json_schema": "ts TIMESTAMP, v LONG"}
AT = "1970-01-01T00:00:01Z"


@pytest.fixture
def job(spark, server, tmp_path):
    """Its query has a fixed id, and so have its rows."""
    (tmp_path / "checkpoint").mkdir()
    (tmp_path / "checkpoint/metadata").write_text('{"id":"00000000-0000-0000-0000-000000000001"}')
    return Job(spark, server, tmp_path)


def with_ids(job, columns="*"):
    job.server.settle("t")
    return job.server.sql(f"SELECT {columns} FROM t ORDER BY sf_row_id")


def assert_repeatable(job, frame, count):
    """The second attempt gets the rows from other tasks, and in another order."""
    job.run(frame)
    before = with_ids(job)
    assert len(before) == count
    job.forget_commit(0)
    job.run(frame.repartition(7))
    assert with_ids(job) == before


def array_of(*values):
    return json.dumps([{"ts": AT, "v": value, "sf_row_id": "unread"} for value in values])


def test_the_rows_of_equal_messages_keep_their_own_ids(job):
    job.feed.schema = "a INT, m STRING, b INT"
    job.feed.add({"a": n % 2, "m": array_of(n % 3, 7, 7), "b": -n % 5} for n in range(60))
    job.options |= JSON | {"json_rows": "$"}
    assert_repeatable(job, job.feed.stream(job.spark), 180)


@pytest.mark.parametrize(
    ("columns", "schema", "highs"),
    [
        (["binary(m) m"], "ts TIMESTAMP, v LONG", ["a12551a4-1569-ce5b", "a12551a4-1569-ce5c"]),
        (
            ["m", "timestamp_seconds(1) ts"],
            "v LONG, w LONG",
            ["bc0206d5-e930-7f1b", "bc0206d5-e930-7f1c"],
        ),
    ],
    ids=["inner time", "outer time"],
)
def test_the_ids_of_messages_never_change(job, columns, schema, highs):
    job.feed.schema = "m STRING"
    job.feed.add({"m": text} for text in (array_of(0, 1), None, array_of(0, 1)))
    frame = job.feed.stream(job.spark).selectExpr(*columns)
    job.run(frame, json_column="m", json_schema=schema, json_rows="$")
    assert with_ids(job, "v, sf_row_id") == [
        [v, f"{highs[v]}-0000-00000000000{copy}"] for v in (0, 1) for copy in (0, 1)
    ]


@pytest.mark.parametrize("split", [False, True])
def test_replays_and_a_batch_that_now_accepts_the_message_store_it_once(job, server, split):
    texts = [array_of(1, "n/a", 1, "n/a"), array_of("n/a", "n/a")]
    if not split:
        texts = [json.dumps(row) for text in texts for row in json.loads(text)]
    job.feed.schema = "m STRING"
    job.feed.add({"m": text} for text in 2 * texts)
    frame, letters = job.feed.stream(job.spark), job.work / "letters"
    job.options |= JSON | {"json_rows": "$" if split else None, "on_row_error": "dead_letter"}
    job.options["dead_letter_dir"] = str(letters)
    job.run(frame)
    assert job.stored() == {(1, 1): 4}
    earlier = shutil.copytree(letters, job.work / "earlier")
    job.forget_commit(0)
    job.run(frame.repartition(3))
    for folder in (earlier, letters):
        dead_letters.replay(folder, server.addr, options={"json_nulls": "n/a"})
        assert job.stored() == {(1, 1): 4, (1, None): 8}
    before = with_ids(job)
    job.forget_commit(0)
    job.run(frame, json_nulls="n/a")
    assert with_ids(job) == before


def test_a_field_with_the_name_of_the_ids_needs_another(job):
    job.add([(1, 1)])
    frame = job.frame("""'{"sf_row_id": "mine"}' m""")
    with pytest.raises(Exception, match=r'CONFIG_CONFLICT.*json_fields="origin sf_row_id"'):
        job.run(frame, json_column="m", json_schema="SF_ROW_ID STRING")
    job.run(frame, json_column="m", json_schema="origin STRING", json_fields="origin sf_row_id")
    assert with_ids(job, "origin") == [["mine"]]


def test_the_ids_of_maps_never_change_whatever_the_order_of_their_entries(job):
    job.add((1, n % 5) for n in range(7))
    for entries, tasks in (("'a', v, 'b', null", 1), ("'b', null, 'a', v", 3)):
        frame = job.frame(f"array(named_struct('m', map({entries}))) m").repartition(tasks)
        job.run(frame.drop("v"), unsupported="json")
        assert [json.loads(m)[0]["m"]["a"] for (m,) in with_ids(job, "m")] == [0, 0, 4, 3, 1, 1, 2]
        job.forget_commit(0)


def test_special_numbers_and_nulls_are_in_order(job):
    job.add((n % 2, n) for n in range(60))
    number = "double(array('NaN', '-0.0', '0.0', '-1', null)[int(v % 5)])"
    frame = job.frame().selectExpr("ts", f"struct({number} d) s", f"{number} d", "-v v")
    job.options |= {"unsupported": "json", "sentinel_values": "null"}
    assert_repeatable(job, frame, 60)


def test_variants_and_collated_texts_keep_their_ids(job):
    if job.spark.version < "4":
        pytest.skip("Spark has variants and collations from 4.0 on")
    job.add((1, n) for n in range(60))
    frame = job.frame().selectExpr(
        "ts",
        """collate('{"s": "' || array('a', 'A', 'B')[int(v % 3)] || '"}', 'UTF8_LCASE') m""",
        "v % 2 n",
        "array(parse_json(string(v % 5))) nested",
    )
    job.options |= {"unsupported": "json", "json_column": "m", "json_schema": "s STRING"}
    assert_repeatable(job, frame, 60)


@pytest.mark.parametrize("target", [{"table": "t"}, {"table_column": "target"}], ids=str)
def test_a_repair_adds_only_the_lost_rows_of_messages(spark, server, tmp_path, target):
    sites = Sites(spark, server, tmp_path)
    row = "named_struct('ts', ts, 'id', id, 'v', {}, 'target', '{}')"
    elements = ", ".join(row.format(*one) for one in enumerate("ttu"))
    sites.columns = ["day", f"to_json(array({elements})) m", "site"]
    sites.options = target | {"addr": server.addr, "timestamp": "ts", "create_table": "on"}
    sites.options |= {"exactly_once": "on", "json_column": "m", "json_rows": "$"}
    sites.options["json_schema"] = "ts TIMESTAMP, id LONG, v LONG, target STRING"
    sites.add("oslo", (1, 1, 0), (1, 1, 0))
    sites.add("rome", (1, 1, 0), (1, 2, 0))
    sites.run()
    tables = "t" if "table" in target else "tu"
    before = [sites.stored(table) for table in tables]
    assert sum(before, Counter()).total() == 12
    sites.keep("site = 'oslo' OR v = 0")
    server.sql("DROP TABLE IF EXISTS u")
    sites.repair(0)
    assert [sites.stored(table) for table in tables] == before
