"""Settings as keywords, and ``drain()`` without a limit."""

from __future__ import annotations

import traceback
from concurrent.futures import ThreadPoolExecutor
from typing import get_args, get_type_hints

import pytest

from questdb_sf import ConfigError, DeliveryError, ErrorCode, Micros, QuestDBSfError, Sender
from questdb_sf.sender._jvm import jvm
from questdb_sf.sender._settings import config_of
from questdb_sf.sender._tables import PartitionBy
from questdb_sf.spark import SinkOptions
from tests.harness.ports import delayed_outage, free_port
from tests.harness.relay import Relay
from tests.harness.sending import START, ran
from tests.harness.waiting import PATIENCE_SECONDS

SECRET = "hunter2"


def keys(connect_string=None, **keywords):
    config = jvm().translated(lambda: config_of(jvm(), connect_string, keywords))
    return {str(one.getKey().key()): str(one.getValue()) for one in config.asMap().entrySet()}


def test_keywords_open_a_sender(server, table, tmp_path, monkeypatch):
    folder = tmp_path / "a;b"
    monkeypatch.setenv("QDB_CLIENT_CONF", f"ws::addr={server.addr}")
    for sender in (
        Sender(addr=server.addr, sf_dir=folder, sender_id="one", token=None),
        Sender.from_conf(f"ws::addr={server.addr};", sf_dir=folder, sender_id="two"),
        Sender.from_env(sf_dir=folder, sender_id="three"),
    ):
        with sender:
            sender.row(table, columns={"x": 1}, at=Micros(START))
            assert sender.drain() is True
            assert sender.counters().unacked_frames == 0
            assert (folder / sender.name).is_dir()
    server.assert_count(table, 3)


@pytest.mark.parametrize("text", [";", "a;;", ";a", "a;tls_verify=unsafe_off", " a ", "ü=::"])
def test_a_value_stays_text(text):
    given = {"password": text, "username": "u", "addr": "h", "tls": "off"}
    assert keys(**given) == given


def test_values_of_pythons_types():
    assert keys(addr=["a:1", "b:2"], tls=True, auto_flush_rows=False, frame_rows=7) == {
        "addr": "a:1,b:2",
        "tls": "on",
        "auto_flush_rows": "off",
        "frame_rows": "7",
    }
    assert keys(addr="https://h:443")["tls"] == "on"
    assert keys("wss::addr=h;", addr="h", frame_rows=7)["tls"] == "on"


@pytest.mark.parametrize(
    ("connect_string", "keywords", "code", "named"),
    [
        (None, {"token": SECRET}, "MISSING", "addr"),
        (None, {"token": SECRET, "addr": "h"}, "MISSING", "tls=off"),
        (None, {"token": SECRET, "pasword": SECRET}, "UNKNOWN_KEY", "did you mean password"),
        (None, {"on_row_error": "dead_letter"}, "UNKNOWN_KEY", "if it has sf_dir and on_error"),
        (None, {f"token={SECRET};addr": "h"}, "UNKNOWN_KEY", "keyword"),
        (None, {"token": SECRET + "\n"}, "INVALID_VALUE", "token"),
        (None, {"token": [SECRET]}, "INVALID_VALUE", "token is of type list"),
        (None, {"token": ""}, "INVALID_VALUE", "token is empty"),
        (None, {"pass": SECRET, "password": "x"}, "CONFLICT", "the keyword pass;"),
        (f"ws::addr=h;token={SECRET};", {"token": SECRET * 2}, "CONFLICT", "token"),
        ("wss::addr=h;", {"tls": False}, "CONFLICT", "tls"),
    ],
)
def test_an_error_names_the_keyword_and_no_secret(connect_string, keywords, code, named):
    with pytest.raises(ConfigError, match=named) as caught:
        keys(connect_string, **keywords)
    assert caught.value.code == f"CONFIG_{code}"
    assert SECRET not in "".join(traceback.format_exception(caught.value))


def test_the_partition_units_are_those_of_the_sink():
    assert PartitionBy == get_args(get_type_hints(SinkOptions)["partition_by"])[0]


@pytest.mark.scripted
def test_drain_waits_for_the_acknowledgement(server, table):
    with ThreadPoolExecutor() as pool, Sender(addr=server.addr) as sender:
        server.script(hold_acks=True)
        sender.row(table, columns={"x": 1}, at=Micros(START))
        drained = pool.submit(sender.drain)
        server.await_count(table, 1)
        assert not drained.done()
        server.script(hold_acks=False)
        assert drained.result(PATIENCE_SECONDS) is True


def test_drain_raises_when_the_sender_gives_up():
    with delayed_outage() as down:
        sender = Sender(
            addr=down, initial_connect_retry="async", reconnect_max_duration_millis=1000
        )
        sender.row("t", columns={"x": 1}, at=Micros(START))
    with pytest.raises(DeliveryError) as caught, sender:
        sender.drain()
    assert caught.value.code is ErrorCode.OUTAGE_BUDGET_EXHAUSTED
    assert "drain" in [entry.name for entry in caught.traceback]


def test_a_sender_in_memory_says_that_dead_letters_need_a_directory(server, table):
    server.sql(f"CREATE TABLE {table} (v SHORT, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    with (
        pytest.raises(QuestDBSfError, match=r"TABLE_MISMATCH.*=drop and a place.* sf_dir"),
        Relay(server) as relay,
        Sender(addr=relay.addr, initial_connect_retry="async") as sender,
    ):
        sender.row(table, columns={"v": 40001}, at=Micros(START))
        sender.flush()
        relay.open()
        sender.drain()


def test_ctrl_c_ends_drain_and_the_sender_goes_on():
    out = ran(
        """
        import os, signal, sys, threading, time
        from questdb_sf import Micros, Sender

        def interrupt():
            while not sender.counters().unacked_frames:  # until drain() has flushed
                time.sleep(0.01)
            os.kill(os.getpid(), signal.SIGINT)

        signal.signal(signal.SIGINT, signal.default_int_handler)
        with Sender(
            addr=sys.argv[1], initial_connect_retry="async", auto_flush=False, close_flush_timeout_millis=0
        ) as sender:
            sender.row("t", columns={"x": 1}, at=Micros(1))
            try:
                threading.Thread(target=interrupt).start()
                sender.drain()
            except KeyboardInterrupt:
                print("interrupted", sender.drain(0))
        """,
        f"127.0.0.1:{free_port()}",
    )
    assert out.split() == ["interrupted", "False"]


@pytest.mark.parametrize("timeout", ["None", "3600"])
def test_a_signal_handler_closes_a_sender_that_drains_in_an_outage(timeout):
    out = ran(
        f"""
        import os, signal, sys, threading, time, traceback
        from questdb_sf import Micros, QuestDBSfError, Sender

        def calls():
            frame = sys._current_frames()[threading.main_thread().ident]
            return [entry.name for entry in traceback.extract_stack(frame)]

        def terminate():
            while calls()[-4:] != ["drain", "call", "run", "wait"]:  # past its flush
                time.sleep(0.01)
            os.kill(os.getpid(), signal.SIGTERM)

        signal.signal(signal.SIGTERM, lambda *_: sender.close())
        sender = Sender(
            addr=sys.argv[1], initial_connect_retry="async", auto_flush=False, close_flush_timeout_millis=0
        )
        sender.row("t", columns={{"x": 1}}, at=Micros(1))
        try:
            threading.Thread(target=terminate).start()
            sender.drain({timeout})
        except QuestDBSfError as error:
            print(error.code.name)
        """,
        f"127.0.0.1:{free_port()}",
    )
    assert out.split() == ["SENDER_CLOSED"]


def test_ctrl_c_ends_drain_at_whichever_line_it_comes():
    out = ran(
        """
        import sys
        from questdb_sf import Micros, Sender

        def interrupt_at(lines):
            def trace(frame, event, _):
                nonlocal lines
                if event == "line" and frame.f_code.co_filename.endswith("_threads.py"):
                    if (lines := lines - 1) == 0:
                        raise KeyboardInterrupt
                return trace
            return trace

        with Sender(addr=sys.argv[1], initial_connect_retry="async", close_flush_timeout_millis=0) as sender:
            sender.row("t", columns={"x": 1}, at=Micros(1))
            for lines in range(1, 51):  # through the flush, and well into the wait
                sys.settrace(interrupt_at(lines))
                try:
                    sender.drain()
                except KeyboardInterrupt:
                    print(sender.drain(0))
        """,
        f"127.0.0.1:{free_port()}",
    )
    assert out.split() == ["False"] * 50
