"""A program ends, and its rows arrive, whichever thread opened its senders and whether or not it closed them."""

from __future__ import annotations

import signal
import textwrap
from pathlib import Path

import pytest

from tests.harness.class_archives import ARCHIVES
from tests.harness.ports import free_port
from tests.harness.sending import ran, script
from tests.harness.server import ServerProcess

pytest.importorskip("jpype")

PRELUDE = """
import asyncio, atexit, multiprocessing, signal, sys, threading
from concurrent.futures import ThreadPoolExecutor
from questdb_sf import Micros, Sender, UseError

conf, table = sys.argv[1:]

def write(sender=None):
    sender = sender or Sender(conf)
    sender.row(table, columns={"x": 1}, at=Micros(1))
    return sender
"""

# Each program, its exit status and the rows that it writes.
PROGRAMS = {
    "asyncio": (
        """
        async def main():
            shared = await asyncio.to_thread(write)
            await asyncio.get_running_loop().run_in_executor(None, write, shared)
            write(shared).flush()
            write()
        asyncio.run(main())
        sys.exit(3)
        """,
        3,
        4,
    ),
    "daemon threads": (
        """
        def stay():
            sender = write()
            written.set()
            try:
                while True:
                    sender.drain(1), sender.counters()
            except UseError:
                threading.Event().wait()
        written = threading.Event()
        threading.Thread(target=stay, daemon=True).start()
        written.wait()
        kept = ThreadPoolExecutor().submit(write)
        kept.result()
        raise KeyboardInterrupt
        """,
        -signal.SIGINT,
        2,
    ),
    "exit hook": (
        """
        atexit.register(lambda: write(sender) and write())
        sender = write()
        raise ValueError
        """,
        1,
        3,
    ),
    "forked worker": (
        """
        def work():
            global sender
            sender = write()
            threading.Thread(target=lambda: threading.main_thread().join() or write(sender)).start()
        multiprocessing.get_context("fork").Process(target=work).start()
        """,
        0,
        2,
    ),
}


@pytest.fixture(autouse=True)
def default_jvm(monkeypatch: pytest.MonkeyPatch) -> None:
    """Exits must work with the collector and compilers that users get."""
    monkeypatch.delenv("QUESTDB_SF_JVM_OPTIONS")
    monkeypatch.setenv("XDG_CACHE_HOME", str(ARCHIVES))


@pytest.mark.parametrize("name", PROGRAMS)
def test_rows_arrive_and_the_program_ends(server: ServerProcess, table: str, name: str) -> None:
    source, status, rows = PROGRAMS[name]
    conf = f"ws::addr={server.addr};close_flush_timeout_millis=60000;"
    process = script(PRELUDE + textwrap.dedent(source), conf, table)
    try:
        _, err = process.communicate(timeout=120)
    finally:
        process.kill()
    assert process.returncode == status, err
    assert "questdb_sf" not in err
    server.assert_count(table, rows)


OLDER_HOOK = """
import atexit

def hook():
    global kept
    try:
        write().close()
        write()
        kept = write()
    except UseError as error:
        print(error.code.value)

atexit.register(hook)
"""
"""It is registered before the import, as that of ``logging`` is, so it runs after the package's own."""


def test_an_older_exit_hook_opens_the_first_senders(server: ServerProcess, table: str) -> None:
    conf = f"ws::addr={server.addr};close_flush_timeout_millis=60000;"
    assert ran(OLDER_HOOK + PRELUDE, conf, table).strip() == ""
    server.assert_count(table, 3)


@pytest.mark.parametrize("start", ["write()", "import jpype; jpype.startJVM()"])
def test_an_older_exit_hook_is_refused_once_the_jvm_has_stopped(start: str) -> None:
    conf = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
    assert ran(OLDER_HOOK + PRELUDE + start, conf, "never").strip() == "SENDER_CLOSED"


def failed(source: str, conf: str) -> str:
    """Runs a program that must end with status 1, and returns its output."""
    process = script(PRELUDE + textwrap.dedent(source), conf, "never")
    try:
        out, err = process.communicate(timeout=120)
    finally:
        process.kill()
    assert process.returncode == 1 and "Traceback" not in err, out + err
    return out


def test_each_loss_at_exit_is_logged_and_fails_the_program(tmp_path: Path) -> None:
    source = f"""
        import logging
        logging.basicConfig(stream=sys.stdout)
        unflushed = open({str(tmp_path / "own")!r}, "w")
        unflushed.write("kept")
        def work():
            global sender
            sender = write()
        worker = multiprocessing.get_context("fork").Process(target=work)
        worker.start(), worker.join(), print("worker", worker.exitcode)
        kept = write()
        write()
        """
    out = failed(
        source,
        f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=200;",
    )
    assert out.count("at exit: ROWS_ABANDONED") == out.count("with 1 row in memory") == 3
    assert "worker 1" in out
    assert (tmp_path / "own").read_text("utf-8") == "kept"


def test_senders_wait_together_at_exit_until_ctrl_c() -> None:
    source = """
        def interrupt():
            while not all(sender.counters().rows_written for sender in senders):
                pass
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
        import logging
        logging.basicConfig(stream=sys.stdout)
        signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore it
        senders = [write() for _ in range(3)]
        threading.Thread(target=interrupt, daemon=True).start()
        """
    out = failed(
        source,
        f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=600000;",
    )
    assert out.count("with 1 row in memory") == 3


def test_no_call_is_the_first_to_wrap_a_parameter_of_an_unused_overload() -> None:
    """JPype crashes if a second thread makes the same call while the first wraps such a class."""
    source = """
        from jpype import _jcustomizer
        from questdb_sf.sender._jvm import jvm

        def hints(name, original=_jcustomizer.getClassHints):
            print(name)
            return original(name)

        jvm()
        _jcustomizer.getClassHints = hints
        left_open = Sender(conf)
        """
    conf = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;"
    wrapped = set(ran(PRELUDE + textwrap.dedent(source), conf, "never").split())
    assert "org.questdbsf.sender.SenderBuilder" in wrapped
    assert "java.lang.ThreadGroup" not in wrapped
