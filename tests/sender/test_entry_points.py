"""The names at the top of the package, and those that users of the package ``questdb`` know."""

from __future__ import annotations

import pyarrow as pa
import pytest

import questdb_sf
from questdb_sf import SERVER_TIMESTAMP, ConfigError, DataError, ErrorCode, Micros, Sender
from tests.harness.sending import START, column_type, ran, times
from tests.harness.server import ServerProcess


def test_the_names_need_no_optional_package_and_load_on_first_use() -> None:
    out = ran(
        """
        import sys
        sys.modules.update(jpype=None, pyarrow=None, pandas=None)
        import questdb_sf
        print("questdb_sf.sender" in sys.modules, "Sender" in dir(questdb_sf))
        from questdb_sf import *
        print(Sender.__module__, hasattr(questdb_sf, "Jvm"))
        """
    )
    assert out.split() == ["False", "True", "questdb_sf.sender", "False"]


def test_the_package_offers_every_name_of_the_sender_and_every_error() -> None:
    from questdb_sf import errors, sender

    for name in sender.__all__:
        assert getattr(questdb_sf, name) is getattr(sender, name)
    for family in errors.QuestDBSfError.__subclasses__():
        assert getattr(questdb_sf, family.__name__) is family


def test_from_env_reads_the_variable_as_it_is_now(
    server: ServerProcess, table: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    Sender.from_conf(f"ws::addr={server.addr};").close()  # the JVM has its environment now
    monkeypatch.delenv("QDB_CLIENT_CONF", raising=False)
    with pytest.raises(ConfigError) as error:
        Sender.from_env()
    assert error.value.code is ErrorCode.CONFIG_MISSING
    monkeypatch.setenv("QDB_CLIENT_CONF", f"ws::addr={server.addr};")
    with Sender.from_env() as sender:
        sender.row(table, columns={"x": 1}, at=Micros(START))
    server.assert_rows(table, "x", [[1]])


def test_dataframe_is_write_with_other_names(server: ServerProcess) -> None:
    data = pa.table({"x": pa.array(["a"]).dictionary_encode(), "ts": times(1)})
    with Sender.from_conf(f"ws::addr={server.addr};") as sender:
        assert sender.dataframe(data, table_name="timed", at="ts", create_table=True) == 1
        sender.dataframe(data, table_name="untimed", at=SERVER_TIMESTAMP, symbols=False)
        with pytest.raises(DataError) as error:
            sender.dataframe(data, table_name="timed", at=1)
        assert error.value.code is ErrorCode.TYPE_UNSUPPORTED
    server.assert_rows("timed", "*", [["a", "2024-01-01T00:00:00.000000Z"]])
    server.assert_rows("untimed", "x, timestamp > ts", [["a", True]])
    assert [column_type(server, name) for name in ("timed", "untimed")] == ["SYMBOL", "VARCHAR"]
