"""The ways in which the releases start a history."""

from contextlib import ExitStack

from questdb_sf.spark import History, history
from tests.harness.spark import feed, finish, write_stream
from tests.harness.waiting import eventually


def test_each_form_keeps_its_number_of_batches(spark, server, table, tmp_path):
    forms = [
        (history(spark=spark), [0, 1]),
        (history(of=spark, batches=1), [1]),
        (History(spark, 1), [1]),
        (History(spark=spark, batches=1), [1]),
    ]
    with ExitStack() as stack:
        for kept, _ in forms:
            stack.enter_context(kept)
        options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}
        source = feed(tmp_path / "feed", 2, 1).stream(spark)
        finish(write_stream(source, tmp_path / "cp", options, availableNow=True))

        def batches():
            return [[row["batch"] for row in kept.rows()] for kept, _ in forms]

        eventually("the last batch", lambda: all(1 in seen for seen in batches()))
    assert batches() == [expected for _, expected in forms]
