"""The Python sender's embedded JVM: dependencies, missing prerequisites and interpreter exit."""

from __future__ import annotations

import os
import signal
import time
from pathlib import Path

import pytest

from questdb_sf import __version__
from questdb_sf._engine.jar import jar_path
from questdb_sf.errors import (
    QuestDBSfError,
    SetupError,
)
from tests.harness.class_archives import ARCHIVES
from tests.harness.jars import of_another_version
from tests.harness.ports import free_port
from tests.harness.sending import (
    ran,
    script,
)
from tests.harness.server import ServerProcess

pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")


@pytest.fixture(autouse=True)
def default_jvm(monkeypatch: pytest.MonkeyPatch) -> None:
    """Forks, signals and exits must work with the collector and compilers that users get."""
    monkeypatch.delenv("QUESTDB_SF_JVM_OPTIONS")
    monkeypatch.setenv("XDG_CACHE_HOME", str(ARCHIVES))


def test_imports_bring_nothing_with_them() -> None:
    out = ran(
        """
        import sys
        import questdb_sf, questdb_sf.spark, questdb_sf.errors, questdb_sf.sender
        print([m for m in sys.modules if m.split(".")[0] in ("jpype", "_jpype", "pyarrow", "numpy", "pandas", "py4j")])
        """
    )
    assert out.strip() == "[]"


def test_deep_recursion_beside_the_jvm_is_an_error_and_no_crash(server: ServerProcess) -> None:
    out = ran(
        f"""
        import json
        from questdb_sf.sender import Sender
        with Sender("ws::addr={server.addr};"):
            try:
                json.loads("[" * 1_000_000)
            except RecursionError:
                print("too deep")
        """
    )
    assert out.strip() == "too deep"


@pytest.mark.parametrize(
    ("prepare", "code", "words"),
    [
        (
            "os.environ['QUESTDB_SF_STANDALONE_JAR'] = '/no/such.jar'",
            "JAR_MISSING",
            "unset QUESTDB_SF_STANDALONE_JAR",
        ),
        (
            "sys.modules['jpype'] = None",
            "PACKAGE_MISSING",
            "pip install jpype1 pyarrow",
        ),
        (
            "import jpype; jpype.startJVM = lambda *a, **k: (_ for _ in ()).throw(jpype.JVMNotFoundException('none'))",
            "JAVA_MISSING",
            "JAVA_HOME",
        ),
        (
            "from questdb_sf.sender import _jvm_start; _jvm_start.MIN_JAVA = 99",
            "JAVA_MISSING",
            "99 or newer",
        ),
    ],
    ids=["jar", "jpype", "java", "old java"],
)
def test_what_is_missing_is_said(prepare: str, code: str, words: str) -> None:
    out = ran(
        f"""
        import os, sys
        {prepare}
        from questdb_sf.sender import Sender
        from questdb_sf.errors import SetupError
        try:
            Sender("ws::addr=localhost:1;")
        except SetupError as error:
            print(error.code, error)
        """
    )
    assert out.startswith(code)
    assert words in out


def test_a_jar_of_another_version_is_refused(tmp_path: Path) -> None:
    old = of_another_version(jar_path(), tmp_path / "old.jar", "0.0.9")
    out = ran(
        """
        from questdb_sf.sender import Sender
        from questdb_sf.errors import SetupError
        for attempt in range(2):
            try:
                Sender("ws::addr=localhost:1;")
            except SetupError as error:
                print(error)
        """,
        env={**os.environ, "QUESTDB_SF_STANDALONE_JAR": str(old)},
    )
    words = (
        f"the Python package questdb-sf is {__version__}, but the jar is 0.0.9, loaded from {old}: "
    )
    assert [line.startswith(f"VERSION_MISMATCH: {words}") for line in out.splitlines()] == [
        True,
        True,
    ]
    assert "QUESTDB_SF_STANDALONE_JAR" in out


def test_rows_need_no_pyarrow(server: ServerProcess) -> None:
    out = ran(
        """
        import sys
        sys.modules["pyarrow"] = None
        from questdb_sf.errors import SetupError
        from questdb_sf.sender import Sender, Micros
        with Sender(sys.argv[1]) as sender:
            sender.row("no_arrow", columns={"x": 1}, at=Micros(1))
            print(sender.drain(100))
            try:
                sender.write(None, table="t", timestamp=None)
            except SetupError as error:
                print(error)
        """,
        f"ws::addr={server.addr};",
    )
    assert out.startswith("True\nPACKAGE_MISSING: the Python package pyarrow is required")
    assert "pip install jpype1 pyarrow" in out


def test_the_interpreter_ends_with_a_sender_open(server: ServerProcess) -> None:
    out = ran(
        """
        import sys
        from questdb_sf.sender import Sender, Micros
        sender = Sender(sys.argv[1])
        sender.row("left_open", columns={"x": 1}, at=Micros(1))
        print("end")
        """,
        f"ws::addr={server.addr};close_flush_timeout_millis=60000;",
    )
    assert out == "end\n"
    server.assert_count("left_open", 1)


def test_the_interpreter_ends_while_nobody_answers(tmp_path: Path) -> None:
    started = time.monotonic()
    out = ran(
        """
        import sys
        from questdb_sf.sender import Sender, Micros
        sender = Sender(sys.argv[1], on_error=print)
        sender.row("unsent", columns={"x": 1}, at=Micros(1))
        print(sender.flush())
        """,
        f"ws::addr=127.0.0.1:{free_port()};sf_dir={tmp_path};initial_connect_retry=async;"
        "close_flush_timeout_millis=500;",
    )
    assert out == "0\n"
    assert time.monotonic() - started < 60
    assert list((tmp_path / "default").glob("*.sfa"))


def test_ctrl_c_ends_a_wait(tmp_path: Path) -> None:
    process = script(
        """
        import signal, sys
        from questdb_sf.sender import Sender, Micros
        signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore it
        with Sender(sys.argv[1]) as sender:
            sender.row("unsent", columns={"x": 1}, at=Micros(1))
            sender.flush()
            try:
                print("waiting", flush=True)
                sender.drain(600)
            except KeyboardInterrupt:
                print("interrupted", sender.flush(), flush=True)
        """,
        f"ws::addr=127.0.0.1:{free_port()};sf_dir={tmp_path};initial_connect_retry=async;"
        "close_flush_timeout_millis=0;",
    )
    assert process.stdout is not None
    assert process.stdout.readline() == "waiting\n"
    time.sleep(0.3)
    process.send_signal(signal.SIGINT)
    out, err = process.communicate(timeout=60)
    assert out == "interrupted 0\n", err
    assert process.returncode == 0, err


def test_signals_stay_pythons(server: ServerProcess) -> None:
    out = ran(
        """
        import os, signal, sys, time
        from questdb_sf.sender import Sender
        signal.signal(signal.SIGTERM, lambda *_: print("mine"))
        with Sender(sys.argv[1]):
            os.kill(os.getpid(), signal.SIGTERM)
            time.sleep(0.1)
        """,
        f"ws::addr={server.addr};",
    )
    assert out == "mine\n"


def test_a_fork_says_that_it_cannot(server: ServerProcess) -> None:
    out = ran(
        """
        import os, sys
        from questdb_sf.errors import UseError
        from questdb_sf.sender import Sender
        with Sender(sys.argv[1]) as sender:
            if os.fork() == 0:
                try:
                    sender.flush()
                except UseError as error:
                    print(error, flush=True)
                os._exit(0)
            os.wait()
            print(sender.flush())
        """,
        f"ws::addr={server.addr};",
    )
    assert "spawn" in out
    assert out.endswith("-1\n")


def test_a_machine_that_is_running_already_is_used(server: ServerProcess) -> None:
    out = ran(
        """
        import sys
        import jpype
        jpype.startJVM()
        from questdb_sf.sender import Sender, Micros
        with Sender(sys.argv[1]) as sender:
            sender.row("guest", columns={"x": 1}, at=Micros(1))
            print(sender.drain(100))
        """,
        f"ws::addr={server.addr};",
    )
    assert out.endswith("True\n")


@pytest.mark.nightly
def test_beside_pyspark_in_one_process(server: ServerProcess, tmp_path: Path) -> None:
    pytest.importorskip("pyspark")
    out = ran(
        """
        import sys
        from pyspark.sql import SparkSession
        import pyarrow as pa
        from questdb_sf.sender import Sender
        spark = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false").getOrCreate()
        assert spark.range(100).count() == 100
        with Sender(sys.argv[1]) as sender:
            table = pa.Table.from_pandas(spark.range(1000).toPandas())
            sender.write(table, table="beside", timestamp=None)
            assert spark.range(100).count() == 100
            assert sender.drain(200)
            spark.stop()
            sender.write(table, table="beside", timestamp=None)
            assert sender.drain(200)
        print("end")
        """,
        f"ws::addr={server.addr};",
        seconds=240,
        cwd=tmp_path,
    )
    assert out.endswith("end\n")
    server.assert_count("beside", 2000)


def test_setup_errors_are_errors_of_this_package() -> None:
    assert issubclass(SetupError, QuestDBSfError)


@pytest.mark.nightly
@pytest.mark.parametrize("leave", ["sys.exit(3)", "os._exit(3)", "raise SystemExit(3)"])
def test_a_forked_child_ends_by_itself_and_the_parent_goes_on(
    server: ServerProcess, leave: str
) -> None:
    name = f"forked_{abs(hash(leave))}"
    out = ran(
        f"""
        import os, sys
        from questdb_sf.errors import QuestDBSfError
        from questdb_sf.sender import Micros, Sender

        with Sender(sys.argv[1]) as sender:
            sender.row("{name}", columns={{"x": 1}}, at=Micros(1))
            child = os.fork()
            if child == 0:
                for call in (sender.flush, sender.counters, lambda: sender.state):
                    try:
                        call()
                    except QuestDBSfError as error:
                        print(error.code, flush=True)
                sender.close()
                {leave}
            print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)
            sender.row("{name}", columns={{"x": 2}}, at=Micros(2))
            print(sender.drain(60), sender.counters().rows_written)
        """,
        f"ws::addr={server.addr};",
    )
    assert out.split() == [*["SENDER_CLOSED"] * 3, "3", "True", "2"]
    server.assert_count(name, 2)


@pytest.mark.nightly
def test_a_child_that_is_forked_at_a_safepoint_ends(server: ServerProcess) -> None:
    """A thread runs Java's GC in a loop, so most forks happen while the JVM is at a safepoint."""
    out = ran(
        """
        import os, signal, sys, threading
        import jpype
        from questdb_sf.sender import Sender

        def collect():
            while not done.is_set():
                jpype.JClass("java.lang.System").gc()

        with Sender(sys.argv[1]):
            done = threading.Event()
            collector = threading.Thread(target=collect)
            collector.start()
            for _ in range(10):
                child = os.fork()
                if child == 0:
                    signal.alarm(60)
                    sys.exit(3)
                print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)
            done.set()
            collector.join()
        """,
        f"ws::addr={server.addr};",
    )
    assert out.split() == ["3"] * 10


@pytest.mark.nightly
def test_garbage_of_a_forked_child_is_collected_without_the_machine(server: ServerProcess) -> None:
    """JPype triggers a Java GC after a Python GC if malloc usage has grown."""
    out = ran(
        """
        import gc, os, sys
        from questdb_sf.sender import Micros, Sender

        with Sender(sys.argv[1]) as sender:
            child = os.fork()
            if child == 0:
                kept = []
                for _ in range(5):
                    kept += [bytes(1000) for _ in range(50_000)]
                    gc.collect()
                raise SystemExit(3)
            print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
            gc.collect()
            sender.row("garbage", columns={"x": 1}, at=Micros(1))
            print(sender.drain(60))
        """,
        f"ws::addr={server.addr};",
    )
    assert out.split() == ["3", "True"]


@pytest.mark.nightly
def test_a_child_forked_while_another_thread_writes_is_not_kept_by_its_lock(
    server: ServerProcess,
) -> None:
    out = ran(
        """
        import os, sys, threading
        from questdb_sf.errors import QuestDBSfError
        from questdb_sf.sender import Micros, Sender

        sender = Sender(sys.argv[1])
        held, done = threading.Event(), threading.Event()

        def hold():
            with sender._lock:
                held.set()
                done.wait()

        thread = threading.Thread(target=hold)
        thread.start()
        held.wait()
        child = os.fork()
        if child == 0:
            try:
                sender.row("t", columns={"x": 1}, at=Micros(1))
            except QuestDBSfError as error:
                print(error.code, flush=True)
            sender.close()
            os._exit(0)
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
        done.set()
        thread.join()
        sender.close()
        """,
        f"ws::addr={server.addr};",
    )
    assert out.split() == ["SENDER_CLOSED", "0"]


@pytest.mark.parametrize(
    ("seconds", "then"),
    [
        (
            1000,
            "assert not hooks(); sender.write(pa.table({'x': [1]}), table=table, timestamp=None)",
        ),
        (0, ""),
    ],
    ids=["arrow", "time"],
)
def test_the_hook_that_frees_buffers_comes_back(
    server: ServerProcess, table: str, seconds: int, then: str
) -> None:
    source = f"""
        import gc, sys
        import pyarrow as pa
        from gc import callbacks
        from questdb_sf.sender import Sender, _gc_hook
        _gc_hook.MAX_HELD_SECONDS, table = {seconds}, sys.argv[2]
        callbacks.append(own := lambda *_: None)
        hooks = lambda: [call.__module__ for call in callbacks if call is not own]
        with Sender(addr=sys.argv[1]) as sender:
            {then}
            print(hooks(), own in callbacks, gc.callbacks is callbacks)
        """
    assert ran(source, server.addr, table).strip() == "['_jpype'] True True"
