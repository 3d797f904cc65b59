"""``check`` tries what the connector reads from a server, changes nothing, and only warns."""

from __future__ import annotations

import json
import os
import re

import pytest

from questdb_sf import cli
from tests.harness.gateway import Gateway
from tests.harness.imitation import Imitation
from tests.harness.reports import REPOSITORY


@pytest.fixture
def keyed(server, table):
    for name in (f"{table}_older", table):
        server.sql(
            f"CREATE TABLE {name} (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts)"
        )
    return table


def warnings(capsys, *arguments):
    """Those of a check that ends with 0, without the one about the trial server."""
    assert cli.main(["check", "--json", *arguments]) == 0
    findings = json.loads(capsys.readouterr().out)["findings"]
    said = [one["what"] for one in findings if one["level"] != "ok"]
    others = [text for text in said if "trial server" not in text]
    assert (others == said) == (os.environ.get("SERVER") == "real")
    return others


def functions_of_the_product():
    sources = (
        file.read_text(encoding="utf-8")
        for module in ("engine", "tables", "spark")
        for file in (REPOSITORY / "jvm" / module / "src/main").rglob("*.java")
    )
    return {
        name for text in sources for name in re.findall(r"(?:FROM|JOIN)[ (]+([a-z_.]+\()", text)
    }


def test_it_reads_each_function_of_the_product(server, keyed, capsys):
    with Gateway(server) as gateway:
        assert warnings(capsys, gateway.addr, keyed) == []
    assert all(
        re.match(r"GET /(write|read|exec\?query=(SELECT|SHOW) )", one) for one in gateway.requests
    )
    asked = " ".join(gateway.requests)
    expected = {"/read/v1", f"wal_transactions('{keyed}')", *functions_of_the_product()}
    assert [one for one in expected if one not in asked] == []


def test_an_empty_server_without_the_deprecated_path_is_sound(server, capsys):
    with Gateway(server) as gateway:
        gateway.status = lambda request: 404 if request.startswith("GET /exec") else None
        assert warnings(capsys, gateway.addr) == []


def test_what_is_denied_is_named(server, keyed, capsys):
    denied = ("/read/v1", "table_partitions", "query_activity")
    with Gateway(server) as gateway:
        gateway.status = lambda request: 403 if any(one in request for one in denied) else None
        for name, text in zip(denied, warnings(capsys, gateway.addr), strict=True):
            assert name in text


@pytest.mark.parametrize(
    ("part", "subject"), [("structureVersion", "wal_transactions()"), ("count()::", "the lookup")]
)
def test_what_the_server_refuses_is_named(server, keyed, capsys, part, subject):
    def without_part(statement, run):
        return run(statement.replace(part, f"no_{part}"))

    with Imitation(server, "10.4.0", without_part) as relay:
        [text] = warnings(capsys, relay.addr)
    assert text.startswith(subject)
