"""A program for one of QuestDB's own clients gets a call that works from its first error."""

from __future__ import annotations

import pydoc
from datetime import timedelta
from unittest.mock import create_autospec

import pytest

import questdb_sf
from questdb_sf import ConfigError, Sender

SECRET = "hunter2"


@pytest.mark.parametrize(
    ("program", "kind"),
    [
        ("from questdb_sf import Sender, TimestampNanos", ImportError),
        ("import questdb_sf; questdb_sf.connect(addr)", AttributeError),
        ("Sender('http', 'h', 9000, password=secret)", TypeError),
        ("Sender(host='h', port=9000, password=secret)", ConfigError),
        ("Sender.from_conf(f'http::addr={addr};token={secret};')", ConfigError),
        ("Sender.fromConfig(addr)", AttributeError),
        ("with Sender(addr=addr) as sender: sender.table('t')", AttributeError),
    ],
)
def test_the_first_error_shows_a_working_call(server, table, program, kind):
    with pytest.raises(kind) as caught:
        exec(program, {"Sender": Sender, "addr": server.addr, "secret": SECRET})
    assert SECRET not in str(caught.value)
    _, call = str(caught.value).split(" run: ")
    exec(call.replace("localhost:9000", server.addr).replace("trades", table), {})
    server.assert_rows(table, "side, price", [["buy", 3.5]])


def test_all_wrong_keywords_come_at_once():
    with pytest.raises(
        ConfigError, match=r"UNKNOWN_KEY.*tls=True.*reconnect_max_duration.*on_error"
    ):
        Sender(protocol="http", retry_timeout=timedelta(seconds=1), error_handler=print)


def test_only_wrong_arguments_get_the_advice(server):
    with Sender(addr=server.addr) as sender:
        with pytest.raises(TypeError, match="one table in each call"):
            sender.dataframe([], table_name_col="t", at="ts")
        with pytest.raises(TypeError) as caught:
            sender.dataframe([], table_name="t", at="ts")
    assert "one table in each call" not in str(caught.value)


def test_the_names_stay_absent_and_free():
    class Named:
        table = "t"

    class Own(Sender, Named):
        pass

    assert Own.table == "t"
    assert not hasattr(questdb_sf, "TimestampNanos")
    assert not hasattr(Sender, "table")
    assert {"row", "table", "query"} & set(dir(Sender.__new__(Sender))) == {"row"}
    assert "from_conf" in pydoc.plain(pydoc.render_doc(Sender))
    create_autospec(Sender)(addr="h").flush()
