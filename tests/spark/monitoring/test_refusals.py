"""A server that answers, but refuses the login or the ledger's statements, leaves no stream ``ok``."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark import await_visible, counters
from tests.harness.gateway import Gateway
from tests.harness.server import ServerProcess
from tests.harness.spark import feed, keyed, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark


def assert_shown_until_it_ends(query: Any, gateway: Gateway, health: str) -> None:
    try:
        eventually("the refusal", lambda: re.match(health, counters(query).health))
        gateway.status = lambda request: None
        await_visible(query)
        eventually("its end", lambda: counters(query).health == "ok")
    finally:
        query.stop()


def idle_stream(spark: Any, gateway: Gateway, work: Path) -> Any:
    frame = feed(work / "in", 1).stream(spark)
    query = write_stream(frame, work / "checkpoint", keyed(gateway.addr, work, "ack"))
    query.processAllAvailable()
    return query


def test_a_refused_login(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    with Gateway(server) as gateway:
        query = idle_stream(spark, gateway, tmp_path)
        gateway.status = lambda request: 401
        gateway.cut()
        assert_shown_until_it_ends(query, gateway, "reconnecting .*401")


def test_a_refused_audit(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    with Gateway(server) as gateway:
        gateway.status = lambda request: 403 if "WHERE sequencerTxn IN" in request else None
        query = idle_stream(spark, gateway, tmp_path)
        assert_shown_until_it_ends(query, gateway, "unknown .*cannot be checked.*403")
