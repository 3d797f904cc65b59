"""The history of a view that a release saved is not lost. Releases after 0.11.0 save none."""

import pytest

from tests.compat.later_writer import catalog
from tests.compat.releases import DATA
from tests.compat.test_later_forms import restore


def releases_with(table):
    return sorted(file.parts[-3] for file in DATA.glob(f"*/tables/{table}.json"))


@pytest.mark.parametrize("release", releases_with("viewed"))
def test_a_delete_waits_until_the_saved_history_is_renamed(spark, server, table, release):
    restore(server, release, "viewed")
    server.assert_count("viewed_daily", 2)
    db = catalog(spark, table, server.addr)
    delete = f"DELETE FROM {db}.viewed WHERE ts < '2026-01-03 00:00:00Z'"
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*viewed_daily_saved_history") as caught:
        spark.sql(delete)
    server.sql(str(caught.value).partition("run: ")[2].splitlines()[0])
    spark.sql(delete)
    server.assert_rows("viewed_daily_archive", "day(ts), v", [[1, 1]])
    server.assert_count("viewed_daily", 1)


@pytest.mark.parametrize("release", releases_with("retyped"))
def test_a_delete_leaves_the_history_of_an_older_type(spark, server, table, release):
    restore(server, release, "retyped")
    server.assert_count("retyped_daily", 1)
    db = catalog(spark, table, server.addr)
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*retyped_daily_saved_history"):
        spark.sql(f"DELETE FROM {db}.retyped WHERE ts < '2026-01-04 00:00:00Z'")
    server.assert_rows("retyped_daily_saved_history_1", "day(ts), v", [[1, 1]])
    server.assert_rows("retyped_daily_saved_history", "day(ts), v", [[2, 1.0]])
