"""`questdb_sf.spark` without Spark: option conversion, configure() and import side effects."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from dataclasses import FrozenInstanceError, replace
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import __version__
from questdb_sf._text.times import moment
from questdb_sf.errors import ConfigError, ErrorCode, QuestDBSfError, SetupError, UseError
from questdb_sf.spark import (
    PLUGIN,
    Counters,
    PlannedColumn,
    SinkOptions,
    WritePlan,
    configure,
    failure,
    jar_path,
    on_error,
)
from questdb_sf.spark._counters import ExecutorCounters, of_json
from questdb_sf.spark._display import render, render_html
from questdb_sf.spark._history import rates
from questdb_sf.spark._options import table, tables

BASE: dict[str, Any] = {"addr": "h:9000", "table": "t", "timestamp": "ts"}


class Builder:
    """A minimal SparkSession.Builder for configure()."""

    def __init__(self, **options: str) -> None:
        self._options: dict[str, Any] = {
            name.replace("_", "."): value for name, value in options.items()
        }

    def config(self, key: str, value: str) -> Builder:
        self._options[key] = value
        return self


def test_import_brings_in_the_standard_library_only_and_starts_no_java() -> None:
    code = (
        "import sys, subprocess\n"
        "def no(*a, **k): raise AssertionError('a process was started')\n"
        "subprocess.Popen.__init__ = no\n"
        "before = set(sys.modules)\n"
        "import questdb_sf.spark\n"
        "new = {m.split('.')[0] for m in set(sys.modules) - before}\n"
        "known = {n for n in new if n in sys.stdlib_module_names or n.startswith('_sysconfigdata')}\n"
        "print(sorted(new - known))"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], check=True, capture_output=True, text=True
    ).stdout
    assert done.strip() in ("['questdb_sf']", "['pyspark', 'questdb_sf']")


def test_options_are_typed_and_become_text() -> None:
    options = SinkOptions(
        **BASE,
        symbols=["city", "zone"],
        create_table=True,
        dedup_keys="ts, city",
        frame_bytes="512k",
        max_lanes=3,
        sf_dir=Path("/data/slots"),
        commit_on="store",
        sf_sync_interval_millis=100,
        sf_durability="PERIODIC",  # type: ignore[arg-type]
    )
    assert options.to_options() == {
        **BASE,
        "symbols": "city,zone",
        "create_table": "on",
        "dedup_keys": "ts,city",
        "frame_bytes": "512k",
        "max_lanes": "3",
        "sf_dir": "/data/slots",
        "commit_on": "store",
        "sf_sync_interval_millis": "100",
        "sf_durability": "periodic",
    }
    assert options.symbols == ("city", "zone")
    assert options.create_table is True
    assert options == SinkOptions.of(options.to_options())
    assert hash(options) == hash(SinkOptions.of(options.to_options()))
    assert replace(options, max_lanes=4).max_lanes == 4
    with pytest.raises(FrozenInstanceError):
        options.max_lanes = 5  # type: ignore[misc]


def test_options_are_a_mapping_and_know_their_names() -> None:
    options = SinkOptions(**BASE, create_table=True)
    assert {**options} == options.to_options()
    assert dict(**options)["create_table"] == "on"
    with pytest.raises(QuestDBSfError, match=r"\btable\b") as caught:
        SinkOptions(tabel="t")  # type: ignore[call-arg]
    assert caught.value.code == ErrorCode.CONFIG_UNKNOWN_KEY


@pytest.mark.parametrize(("key", "fix"), [("token_provider", "token="), ("host", "addr=")])
def test_a_key_of_another_client_is_not_called_unknown(key: str, fix: str) -> None:
    with pytest.raises(QuestDBSfError, match=f"not supported.*{fix}") as caught:
        SinkOptions(**BASE, **{key: "x"})
    assert caught.value.code == ErrorCode.CONFIG_UNKNOWN_KEY


def test_a_handler_that_cannot_be_called_is_refused() -> None:
    for handler in (7, lambda: None):
        with pytest.raises(ConfigError) as caught:
            on_error(None, handler)
        assert caught.value.code == ErrorCode.CONFIG_INVALID_VALUE


def test_a_plan_is_a_table() -> None:
    columns = (
        PlannedColumn("<id>", "BIGINT", "LONG", False),
        PlannedColumn("ts", "TIMESTAMP", "TIMESTAMP", True),
    )
    made = WritePlan("table 't'", "missing", "h:9000", "CREATE TABLE t", columns, ("m MAP",))
    said = str(made).splitlines()
    assert all(value in said[0] for value in ("table 't'", "h:9000", "m MAP"))
    assert said[3].split() == ["ts", "TIMESTAMP", "TIMESTAMP", "(designated)"]
    assert said[-1] == "CREATE TABLE t"
    assert "<id>" not in made._repr_html_()


def test_repr_shows_references_and_no_secret() -> None:
    literal = SinkOptions(**BASE, token="geheim")
    assert "geheim" not in repr(literal)
    assert "token='***'" in repr(literal)
    reference = SinkOptions(**BASE, token="${env:TOKEN}")
    assert "token='${env:TOKEN}'" in repr(reference)
    whole = SinkOptions(connect_string="ws::addr=h;token=geheim;", table="t")
    assert "geheim" not in repr(whole)
    assert literal.to_options()["token"] == "geheim"


def test_options_from_the_environment() -> None:
    environment = {
        "QUESTDB_SINK_ADDR": "a:1,b:2",
        "QUESTDB_SINK_TABLE": "t",
        "QUESTDB_SINK_USER": "u",
        "QUESTDB_SINK_PASS": "p",
        "QUESTDB_SINK_TTL": "",
        "OTHER": "x",
    }
    options = SinkOptions.from_env(environ=environment)
    assert options.to_options() == {
        "addr": "a:1,b:2",
        "table": "t",
        "username": "u",
        "password": "p",
    }
    with pytest.raises(QuestDBSfError, match=r"\btable\b") as caught:
        SinkOptions.from_env(environ={**environment, "QUESTDB_SINK_TABEL": "t"})
    assert caught.value.code == ErrorCode.CONFIG_UNKNOWN_KEY


def test_the_variable_stands_for_the_address(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("QDB_CLIENT_CONF", "ws::addr=h;token=geheim;sf_dir=/x;")
    assert SinkOptions(table="t", commit_on="store").to_options() == {
        "table": "t",
        "commit_on": "store",
    }
    with pytest.raises(ConfigError, match="commit_on"):
        SinkOptions(table="t")
    assert SinkOptions(addr="other", table="t").addr == ("other",)


def test_each_field_is_documented_in_the_source() -> None:
    source = (Path(jar_path()).parents[1] / "spark/_fields.py").read_text(encoding="utf-8")
    for option in tables()["options"]:
        assert f"\n    {option['key']}: " in source
        assert option["doc"].split(" ")[0] in source
    assert set(table()) == set(SinkOptions.__dataclass_fields__)


# Invalid options with one mistake each. tests/spark/writing/test_options.py checks that the JVM agrees.
REFUSED: dict[ErrorCode, list[dict[str, str]]] = {
    ErrorCode.CONFIG_MISSING: [
        {"table": "t"},
        {"addr": "h"},
        {"port": "1", "table": "t"},
        {**BASE, "sf_dir": "/x"},
        {**BASE, "commit_on": "store"},
        {**BASE, "on_row_error": "dead_letter"},
        {**BASE, "on_write_error": "drop"},
        {**BASE, "on_server_error": "drop"},
        {"connect_string": "ws::addr=h;table=t;sf_dir=/x;"},
        {"connect_string": "ws::addr=h;"},
        {"connect_string": "ws::table=t;"},
    ],
    ErrorCode.CONFIG_CONFLICT: [
        {"addr": "h", "table": "t", "table_column": "c"},
        {**BASE, "server_timestamp": "on"},
        {**BASE, "port": "1"},
        {"host": "h:1", "port": "1", "table": "t"},
        {**BASE, "target_id": "x"},
        {**BASE, "sf_durability": "flush"},
    ],
    ErrorCode.CONFIG_INVALID_VALUE: [
        {**BASE, "commit_on": "never"},
        {**BASE, "tls": "perhaps"},
        {**BASE, "tls": ""},
        {**BASE, "symbols": "a,,b"},
        {**BASE, "max_lanes": "0"},
        {**BASE, "max_lanes": "many"},
        {**BASE, "max_lanes": "4097"},
        {**BASE, "frame_bytes": "1"},
        {**BASE, "frame_bytes": "2x"},
        {**BASE, "frame_rows": "1000001"},
        {**BASE, "sf_max_total_bytes": "9999999999g"},
        {**BASE, "ack_timeout_millis": "0"},
        {**BASE, "ack_timeout_millis": "-1"},
        {**BASE, "drain_on_stop_millis": "1.5"},
        {**BASE, "token": "${vault:x}"},
        {**BASE, "token": "${env:}"},
        {**BASE, "token": "t" * 65_537},
        {**BASE, "ntz_zone": "Europe/Pari"},
        {**BASE, "sf_durability": "append"},
        {**BASE, "on_schema_error": "skip"},
    ],
    ErrorCode.CONFIG_UNKNOWN_KEY: [
        {**BASE, "adr": "h"},
        {**BASE, "k" * 129: "x"},
        {**BASE, "completely_other": "x"},
    ],
}
WRONG = [options for cases in REFUSED.values() for options in cases]

RIGHT: list[dict[str, str]] = [
    BASE,
    {**BASE, "TABLE": "t"},
    {**BASE, "commit_on": "ACK", "tls": "TRUE", "ntz_zone": "+02:00"},
    {**BASE, "ntz_zone": "Europe/Paris", "frame_bytes": "1MB", "sf_max_total_bytes": "64m"},
    {**BASE, "commit_on": "store", "sf_dir": "/x", "sf_durability": "flush", "sf_max_bytes": "1m"},
    {**BASE, "on_schema_error": "drop", "dead_letter_dir": "/d"},
    {**BASE, "on_missing_table": "create", "ttl": "1 DAY"},
    {"connect_string": "wss::addr=h;table=a;;b;commit_on=ack;"},
    {"connect_string": " ws::addr=h;\r\n table=t;\r\n commit_on=store; sf_dir=/x\r\n"},
    {"connect_string": "${env:ANYTHING}", "table": "t"},
    {"connect_string": "ws::addr=h;sender_id=a;sf_durability=memory;", "table": "t"},
    {"connect_string": "ws::addr=h;sf_dir=/x;request_durable_ack=on;", "table": "t"},
    {"connect_string": "ws::addr=h;sf_dir=/x;request_durable_ack=local;", "table": "t"},
    {**BASE, "request_durable_ack": "Local,Replicated"},
    {**BASE, "on_write_error": "retriable", "ack_timeout_millis": str(2**63 - 1)},
]


@pytest.mark.parametrize("code", REFUSED)
def test_what_is_wrong_is_refused(code: ErrorCode) -> None:
    for options in REFUSED[code]:
        with pytest.raises(ConfigError) as caught:
            SinkOptions.of(options)
        assert caught.value.code == code, options


@pytest.mark.parametrize("options", RIGHT, ids=lambda o: json.dumps(o)[:60])
def test_what_is_right_is_taken(options: dict[str, str]) -> None:
    assert SinkOptions.of(options).to_options()


def test_values_are_taken_as_people_write_them() -> None:
    given = {"host": "::1", "Port": 1, "table": "t", "token": b"t", "column_types": {"a b": "UUID"}}
    assert SinkOptions.of(given).to_options() == {
        "addr": "[::1]:1",
        "token": "t",
        "table": "t",
        "column_types": "`a b` UUID",
    }
    with pytest.raises(ConfigError, match="addr"):
        SinkOptions(host="h", table="t")


EXTENDED = {"spark.sql.extensions": "org.questdbsf.spark.QuestDbExtensions"}


def test_configure_keeps_other_extensions(monkeypatch, tmp_path):
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    [(key, ours)] = EXTENDED.items()
    assert configure(Builder(spark_sql_extensions="a.B"))._options[key] == f"a.B,{ours}"
    (tmp_path / "own.conf").write_text(f"{key} a.B")
    for flag in (f"-c '{key}=a.B'", f"--conf={key}=a.B", f"--properties-file {tmp_path}/own.conf"):
        monkeypatch.setenv("PYSPARK_SUBMIT_ARGS", f"{flag} pyspark-shell")
        assert configure(Builder())._options[key] == f"a.B,{ours}"


def test_configure_appends_to_what_is_there(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    builder = Builder(spark_jars="/a.jar", spark_plugins="com.example.Other")
    assert configure(builder) is builder
    configure(builder)
    assert builder._options["spark.jars"] == f"/a.jar,{jar_path()}"
    assert builder._options["spark.plugins"] == f"com.example.Other,{PLUGIN}"
    packages = Builder()
    configure(packages, jar="packages", plugin=False)
    assert packages._options == EXTENDED | {
        "spark.jars.packages": f"org.questdbsf:questdb-sf-bundle:{__version__}"
    }
    with pytest.raises(UseError, match=r"CONFIG_INVALID_VALUE.*maven"):
        configure(Builder(), jar="maven")  # type: ignore[arg-type]


def test_configure_adds_no_second_jar(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    renamed = tmp_path / "sink.jar"
    renamed.symlink_to(jar_path())
    for given in (
        {"spark_jars": "/a.jar,local:///opt/questdb-sf-bundle-0.0.9.jar"},
        {"spark_jars": f"file://{renamed}"},
        {"spark_jars_packages": f"a:b:1,org.questdbsf:questdb-sf-bundle:{__version__}"},
        {"spark_driver_extraClassPath": f"/a.jar:{tmp_path}/*", "spark_master": "local[2]"},
        {f"spark_{side}_extraClassPath": str(renamed) for side in ("driver", "executor")},
    ):
        for jar in ("wheel", "packages"):
            settings = configure(Builder(**given), jar=jar, plugin=False)._options
            assert settings == EXTENDED | Builder(**given)._options
    # Executors do not get the driver's class path.
    builder = configure(Builder(spark_driver_extraClassPath=str(renamed), spark_master="yarn"))
    assert builder._options["spark.jars"] == str(renamed)
    monkeypatch.setenv("PYSPARK_SUBMIT_ARGS", f"--jars={renamed} pyspark-shell")
    assert configure(Builder(), plugin=False)._options == EXTENDED


def test_configure_spells_secrets_so_that_spark_hides_them(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    monkeypatch.setattr("questdb_sf.spark._session._jvm_runs", lambda: True)
    options = {"Pass": "a", "connect_string": "ws::addr=h; pass=b;;pass=c;"}
    settings = configure(Builder(), catalog=options, catalog_name="q")._options
    assert settings["spark.sql.catalog.q.password"] == "a"
    assert settings["spark.sql.catalog.q.connect_string"] == "ws::addr=h; password=b;;pass=c;"


@pytest.mark.parametrize(
    ("key", "value", "is_secret"),
    [
        ("password", " ü;", True),
        ("Token", "t", True),
        ("connect_string", "ws::addr=h;username=u;password=p;", True),
        ("connect_string", "ws::addr=h;token=${env:TOKEN};", False),
        ("password", "${file:/secret}", False),
        ("username", "u", False),
    ],
)
def test_configure_keeps_secrets_out_of_the_arguments_of_a_new_jvm(
    monkeypatch: pytest.MonkeyPatch, key: str, value: str, is_secret: bool
) -> None:
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    monkeypatch.setattr("questdb_sf.spark._session._jvm_runs", lambda: False)
    monkeypatch.setattr(os, "environ", dict(os.environ))
    setting = configure(Builder(), catalog={key: value})._options[
        f"spark.sql.catalog.questdb.{key}"
    ]
    if is_secret:
        setting = bytes.fromhex(os.environ[setting.removeprefix("(in ").removesuffix(")")]).decode()
    assert setting == value


def test_configure_registers_a_catalog(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    options = {"addr": "h:1", "tasks": 2, "token": None}
    settings = configure(Builder(), catalog=options, catalog_name="eu")._options
    assert {key: value for key, value in settings.items() if "catalog" in key} == {
        "spark.sql.catalog.eu": "org.questdbsf.spark.QuestDbCatalog",
        "spark.sql.catalog.eu.addr": "h:1",
        "spark.sql.catalog.eu.tasks": "2",
    }
    with pytest.raises(UseError, match="CONFIG_INVALID_VALUE"):
        configure(Builder(), catalog=options, catalog_name="a.b")


@pytest.mark.parametrize("separator", [" ", "\t", "=", " = ", ":"])
def test_configure_keeps_spark_defaults(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, separator: str
) -> None:
    pytest.importorskip("pyspark")
    monkeypatch.setattr("questdb_sf.spark._session._check_jvm", lambda plugin: True)
    monkeypatch.setenv("SPARK_CONF_DIR", str(tmp_path))
    assert configure(Builder())._options["spark.metrics.namespace"] == "spark"
    (tmp_path / "spark-defaults.conf").write_text(
        f"spark.jars{separator}file\\:/a.jar,\\\n    /b.jar\nspark.jars.ivy /ivy\n"
        f"spark.plugins{separator}com.example.Other\n# spark.plugins com.example.Old\n"
        f"spark.metrics.namespace{separator}billing \n"
    )
    assert configure(Builder())._options == EXTENDED | {
        "spark.jars": f"file:/a.jar,/b.jar,{jar_path()}",
        "spark.plugins": f"com.example.Other,{PLUGIN}",
        "spark.metrics.namespace": "billing",
    }


def test_configure_for_connect_says_what_the_server_needs() -> None:
    pytest.importorskip("pyspark")
    with pytest.raises(UseError, match=f"--packages .*:{__version__} --conf spark.plugins="):
        configure(Builder(spark_remote="sc://host"))
    local = configure(Builder(spark_remote="local[2]"))
    assert set(local._options) == {"spark.remote", "spark.jars"}


def test_what_is_missing_is_said(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    pytest.importorskip("pyspark")
    from pyspark import SparkContext

    monkeypatch.delenv("PYSPARK_GATEWAY_PORT", raising=False)
    monkeypatch.setattr(SparkContext, "_gateway", None)
    monkeypatch.setenv("JAVA_HOME", str(tmp_path))
    with pytest.raises(SetupError, match="JAVA_HOME") as caught:
        configure(Builder())
    assert caught.value.code == ErrorCode.JAVA_MISSING
    (tmp_path / "bin").mkdir()
    java = tmp_path / "bin/java"
    java.write_text("#!/bin/sh\n")
    java.chmod(0o755)
    (tmp_path / "release").write_text('JAVA_VERSION="1.8.0_402"\n')
    with pytest.raises(SetupError, match=r"JAVA_MISSING.* 8\b.* 17\b"):
        configure(Builder())
    monkeypatch.setattr("pyspark.__version__", "3.4.4")
    with pytest.raises(UseError, match=r"SPARK_UNSUPPORTED.*3\.4\.4.*3\.5"):
        configure(Builder())
    monkeypatch.setattr("pyspark.__version__", "4.3.0")
    monkeypatch.setattr("questdb_sf._engine.jar.__version__", "9.9.9")
    with pytest.raises(SetupError, match=r"questdb-sf-bundle-9\.9\.9\.jar") as missing:
        jar_path()
    assert missing.value.code == ErrorCode.JAR_MISSING


def test_failure_finds_the_code_in_what_spark_says() -> None:
    text = (
        "Job aborted due to stage failure: Lost task 0.2: org.questdbsf.error.SfException: SERVER_REJECTED: "
        "sender 'lane-1' stopped: SCHEMA_MISMATCH, table 't': no such column\n\tat org.questdbsf..."
    )
    found = failure(RuntimeError(text))
    assert found is not None
    assert found.code == ErrorCode.SERVER_REJECTED
    assert found.message.startswith("sender 'lane-1' stopped")
    assert "\n" not in found.message
    assert failure(RuntimeError("division by zero: TABLE: x")) is None


def test_failure_goes_by_the_class_of_an_error() -> None:
    def code(*errors: str) -> ErrorCode | None:
        frames = "Traceback (most recent call last):\n  File \"job.py\"\n    f('DISK_FULL: x')\n"
        handled = "\n\nDuring handling of the above exception, another exception occurred:\n\n"
        found = failure(RuntimeError(handled.join(frames + error for error in errors)))
        return found.code if found else None

    ours = "pyspark.errors.exceptions.connect.IllegalArgumentException: TABLE_MISSING: no trips"
    assert code(ours) == code(ours, "OSError: TABLE_MISSING: no trips") == ErrorCode.TABLE_MISSING
    assert code("ValueError: AUTH_FAILED: geocoder") is code(ours, "OSError: no pager") is None
    assert failure(ValueError("AUTH_FAILED: geocoder")) is None


@pytest.mark.parametrize("quote", [str, repr])
def test_failure_finds_a_quoted_error_that_is_the_cause(quote: Any) -> None:
    ours = QuestDBSfError(ErrorCode.TABLE_MISSING, "table 'trips' does not exist")
    own = RuntimeError(f"gave up: {quote(ours)} after 3 attempts")
    assert failure(own) is None
    own.__cause__ = ours
    assert str(failure(own)) == str(ours)


def test_failure_finds_a_quoted_error_of_spark_connect() -> None:
    text = "gave up: TABLE_MISSING: no rides\n\nJVM stacktrace:\n{}.Error\n\tat org.questdbsf.A.b"
    assert failure(RuntimeError(text.format("com.example"))) is None
    assert str(failure(RuntimeError(text.format("org.questdbsf")))) == "TABLE_MISSING: no rides"


def test_failure_does_not_take_an_error_for_an_earlier_one_that_begins_alike() -> None:
    of_connect = type("SparkException", (Exception,), {"__module__": "pyspark.errors"})
    for name in ("rides", "fares"):
        text = f"VALUE_INVALID: row 1 of partition 0 cannot be written: table '{name}'"
        assert str(failure(of_connect(text))) == text


def test_an_alias_is_answered_with_its_key() -> None:
    with pytest.raises(QuestDBSfError, match="did you mean username"):
        SinkOptions(user="u")  # type: ignore[call-arg]


def test_counters_are_a_table() -> None:
    names = [metric["key"] for metric in tables()["metrics"]]
    assert set(names) == set(ExecutorCounters.__dataclass_fields__) - {"host", "health"}
    raw = {
        "total": dict.fromkeys(names, 5) | {"rows_written": 12345},
        "executors": {
            "1": dict.fromkeys(names, 2) | {"host": "a", "health": "ok"},
            "2": dict.fromkeys(names, 3) | {"host": "b", "health": "failed <script>"},
        },
        "health": "reconnecting since 2024-01-01T00:00:02.123456789Z, host <script>: "
        + "Connection refused " * 10,
        "commit_on": "ack",
        "undelivered_rows_by_slot": {"a:/x": 3},
    }
    before = Counters(at=moment("2024-01-01T00:00:00Z"))
    now = replace(of_json(raw), at=moment("2024-01-01T00:00:05.000Z"))
    text = render(now, before)
    # Rows in, rows acknowledged, each with its rate; then seconds behind, frames and bytes.
    figures = " ".join(re.findall(r"\d+(?:,\d+)*", text))
    assert "12,345 2,469 12,340 2,468 0 5 5" in figures
    leading = [line.split()[0] for line in render(Counters()).splitlines()[1:3]]
    assert leading == ["undelivered_rows", "oldest_unacked_millis"]
    assert "executor 2" in text
    assert all(value in text for value in ("commit_on=ack", "00:00:02 UTC", "<script>"))
    assert text.count("Connection refused") == 10, "not cut"
    assert "\x1b[33mreconnecting\x1b[0m" in render(now, colours=True)
    assert f"{len(names) - 4} " in render(Counters()), "metrics that are 0 are only counted"
    assert now.executors["2"].host == "b"
    assert "<script>" not in render_html(now)
    assert "&lt;script&gt;" in now._repr_html_()


def test_a_history_has_rates_between_micro_batches() -> None:
    run = [
        {"at": moment(f"2024-01-01T00:00:{second:02}Z"), "rows_written": rows}
        for second, rows in ((0, 10), (2, 30), (4, 30))
    ]
    assert rates(run) == [10, 0]


def test_moments_of_java_are_read() -> None:
    assert moment("2024-01-01T00:00:00Z").isoformat() == "2024-01-01T00:00:00+00:00"
    assert moment("2024-01-01T00:00:00.5Z").microsecond == 500_000
    assert moment("2024-01-01T00:00:00.123456789Z").microsecond == 123_456
