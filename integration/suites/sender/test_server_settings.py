"""The table check on a server whose HTTP settings are not the defaults."""

from __future__ import annotations

from questdb_sf._engine import commands


def test_a_cut_list_of_columns_is_fetched_whole(start_server):
    server = start_server(environment={"QDB_HTTP_SECURITY_MAX_RESPONSE_ROWS": "5"})
    columns = ", ".join(f"c{n} LONG" for n in range(11))
    server.sql(f"CREATE TABLE wide ({columns}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    assert len(server.sql("SELECT * FROM table_columns('wide')")) == 5
    findings = commands.check(f"ws::addr={server.addr};", "wide")["findings"]
    assert [one for one in findings if one["level"] == "error"] == []
    assert any(f"{columns}, ts TIMESTAMP" in one["what"] for one in findings)
