"""A statement makes few requests, because each costs a round trip. ``make far`` counts them at a distance."""

import pytest

from integration.proofs.far.statements import (
    MOST_FOR_BATCH,
    MOST_FOR_EXACT,
    MOST_FOR_SMALL,
    Statements,
)
from integration.proofs.ledger import Ledger
from tests.harness.gateway import Gateway
from tests.harness.spark import end_writes, time_zone


@pytest.fixture
def ledger(server):
    return Ledger(server)


@pytest.fixture
def statements(spark, server, ledger):
    with Gateway(server) as gateway, time_zone(spark, "America/New_York"):
        yield Statements(spark, gateway, ledger)
        end_writes(spark)


@pytest.mark.parametrize("name", ["small_write", "small_exact_write", "small_read", "insert"])
def test_a_small_statement_makes_few_requests(statements, ledger, name):
    # On a slow machine, a periodic lookup may fall into some of the runs.
    fewest, *_ = getattr(statements, name)()
    ledger.assert_exact()
    most = MOST_FOR_EXACT if name == "small_exact_write" else MOST_FOR_SMALL
    assert len(fewest) <= most, "\n".join(fewest)


def test_the_recorded_types_of_other_tables_cost_an_insert_no_request(
    spark, server, table, statements
):
    days = spark.sql("SELECT TIMESTAMP '2026-01-05' AS ts, DATE '2026-01-05' AS day")
    days.write.format("questdb-sf").mode("append").save(table, addr=server.addr, timestamp="ts")
    server.await_applied("questdb_sf_types")
    fewest, *_ = statements.insert()
    assert len(fewest) <= MOST_FOR_SMALL, "\n".join(fewest)


def test_a_batch_makes_fewer_requests_than_it_has_tables(statements, ledger):
    statements.write(ledger.create("warm_up"), 1)
    made = statements.batch(ledger.create("many", MOST_FOR_BATCH + 1))
    ledger.assert_exact()
    assert 0 < len(made) <= MOST_FOR_BATCH, "\n".join(made)
