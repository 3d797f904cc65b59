"""A connect string of QuestDB's released client, given to that client, to ``Sender`` and to the sink."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from questdb_sf import Micros, Sender
from questdb_sf.errors import QuestDBSfError
from questdb_sf.spark import plan
from tests.harness import certificates
from tests.harness.ports import free_port
from tests.harness.sending import ran
from tests.harness.server import REPOSITORY
from tests.harness.spark import end_writes
from tests.harness.waiting import PATIENCE_SECONDS, eventually

pytest.importorskip("jpype")
questdb = pytest.importorskip("questdb", reason="the released client is not installed")

pytestmark = [pytest.mark.spark, pytest.mark.nightly]

PASSWORD = "correct-horse-7351"
OK, NO = "ok", "refused"
UNKNOWN, INVALID = "CONFIG_UNKNOWN_KEY", "CONFIG_INVALID_VALUE"
MISSING, CONFLICT = "CONFIG_MISSING", "CONFIG_CONFLICT"
DURABLE = (
    "DURABLE_ACK_UNAVAILABLE"  # the server grants none, so this shows that they were asked for
)
LONGEST, MONTH = 2**63 - 1, 30 * 86_400_000
TIMES = (
    "connect_timeout",
    "auth_timeout_ms",
    "reconnect_initial_backoff_millis",
    "reconnect_max_backoff_millis",
    "reconnect_max_duration_millis",
    "durable_ack_keepalive_interval_millis",
    "close_flush_timeout_millis",
    "sf_append_deadline_millis",
    "poison_min_escalation_window_millis",
    "auto_flush_interval",
)
POLICIES = [
    f"on_{kind}_error" for kind in ["server", "schema", "parse", "security", "write", "internal"]
]
LOGIN = f"username=u;password={PASSWORD}"


class Case(NamedTuple):
    """What each does with the keys. ``why`` explains a difference between them."""

    keys: str
    released: str = OK
    sender: str = OK
    sink: str = OK
    why: str = ""


def each(text: str, *verdicts: str) -> list[Case]:
    return [Case(keys, *verdicts) for keys in text.split()]


CASES = [
    # Keys that begin with tls_ go to a server with TLS and a password.
    *each(f"tls_roots=ROOTS;{LOGIN} tls_ca=pem_file;tls_roots=ROOTS;{LOGIN}"),
    *each(f"tls_verify=unsafe_off;{LOGIN} tls_roots=STORE;tls_roots_password=PHRASE;{LOGIN}"),
    *each(
        f"tls_ca=os_roots;{LOGIN} tls_ca=webpki_roots;{LOGIN} tls_ca=webpki_and_os_roots;{LOGIN}",
        *(NO, "CONNECT_FAILED", "CONNECT_FAILED"),  # the certificate is self-signed
    ),
    Case("tls_ca=os_roots;tls_roots=ROOTS", NO, CONFLICT, CONFLICT),
    *each("token=t auth_timeout=9000 client_id=me max_name_len=64 max_name_len=255"),
    *each("auto_flush=off auto_flush_rows=10 auto_flush_bytes=4096 auto_flush_rows=off"),
    *each("init_buf_size=4096 max_buf_size=4096 sf_max_total_bytes=64m sf_max_segment_bytes=1m"),
    *each("reconnect_initial_backoff_millis=9000 reconnect_max_backoff_millis=50"),
    *each("initial_connect_retry=ASYNC initial_connect_retry=sync lazy_connect=on"),
    *each("request_durable_ack=off close_flush_timeout_millis=-1 error_inbox_capacity=16"),
    *each("max_frame_rejections=2 max_background_drainers=2 query_timeout_ms=5"),
    *each("sender_id=app sf_durability=MEMORY drain_orphans=off"),
    *each("protocol_version=auto qwp_ws_progress=background"),
    *each("target=primary zone=eu failover=on compression=zstd sender_pool_max=2 query_pool_max=2"),
    *each("compression_level=1 max_batch_rows=9 acquire_timeout_ms=9 idle_timeout_ms=9"),
    *(Case(";".join(f"{key}={time}" for key in TIMES)) for time in (MONTH, LONGEST)),
    *(
        Case(";".join(f"{key}={value}" for key in POLICIES))
        for value in ("terminal", "retriable", "retriable_other", "AUTO")
    ),
    Case("request_durable_ack=ON", NO, DURABLE, DURABLE),
    Case("sf_dir=DIR;sender_id=app;request_durable_ack=on", NO, DURABLE, DURABLE),
    Case("sf_durability=periodic", NO, CONFLICT, CONFLICT),
    Case("sf_durability=append", NO, INVALID, INVALID),
    *each("max_datagram_size=1400 multicast_ttl=1 nonsense=1", NO, UNKNOWN, UNKNOWN),
    *each(
        "sf_dir=DIR sf_dir=DIR;sender_id=app;drain_orphans=on"
        " sf_dir=DIR;sf_durability=periodic;sf_sync_interval_millis=100",
        *(OK, OK, MISSING, "the sink must be told by commit_on whether a slot is enough"),
    ),
    *each(
        "sf_max_segment_bytes=128m sf_max_total_bytes=8m;sf_max_segment_bytes=4m",
        *(OK, OK, CONFLICT, "the sink's total is for all lanes of an executor"),
    ),
    Case("sf_max_segment_bytes=2g", OK, INVALID, INVALID, "a segment has at most 1g here"),
    Case("drain_orphans=on", OK, CONFLICT, CONFLICT, "there is no directory to scan"),
    Case("protocol_version=2", OK, UNKNOWN, UNKNOWN, "it is a version of another protocol"),
    Case("qwp_ws_progress=manual", OK, UNKNOWN, UNKNOWN, "there is no call that drives a sender"),
    Case("transaction=on", NO, UNKNOWN, UNKNOWN),
    Case("proxy=disable;proxy_username=u;proxy_password=p", NO, OK, OK, "keys for a proxy"),
    Case("client_cert=c.pem;client_key=c.key;client_key_password=p", NO, CONFLICT, CONFLICT),
    *each(
        f"transaction=off user=u;pass=p catch_up_cap_gap_min_escalation_window_millis={LONGEST}"
        " connection_listener_inbox_capacity=9 max_lifetime_ms=9 housekeeper_interval_ms=9",
        *(NO, OK, OK, "keys of the Java client"),
    ),
    *each(
        f"tls=off ack_timeout_millis={LONGEST} frame_rows=9 frame_bytes=64k max_symbols_per_slot=9"
        " on_unknown_error=halt sf_max_bytes=1m sql_path=/exec record_types=off"
        " allow=COLUMNS_OMITTED ntz_zone=UTC nulls_boolean=zero nulls_byte=zero nulls_short=zero",
        *(NO, OK, OK, "keys of this client"),
    ),
    *each(
        "target_id=db sf_min_free_bytes=0 sf_format=1",
        *(NO, OK, CONFLICT, "keys of this client, which the sink takes only with slots"),
    ),
]


def by_released(text: str) -> str:
    try:
        with questdb.Sender.from_conf(text) as sender:
            sender.row("released", columns={"id": 1}, at=questdb.TimestampMicros(1))
            sender.flush()
            if "manual" not in text:
                assert sender.await_acked_fsn(sender.published_fsn(), int(PATIENCE_SECONDS * 1000))
    except (questdb.QuestDBError, ValueError):
        return NO
    return OK


def by_sender(text: str) -> str:
    try:
        with Sender(text) as sender:
            sender.row("sender", columns={"id": 1}, at=Micros(1))
            assert sender.drain(timeout=PATIENCE_SECONDS), text
    except QuestDBSfError as error:
        return error.code.name
    return OK


def by_sink(frame: Any, text: str) -> str:
    try:
        planned = plan(frame, {"connect_string": text, "table": "sink", "timestamp": "ts"})
    except QuestDBSfError as error:
        return error.code.name
    assert planned.table == "missing", planned.note  # so a server has answered
    return OK


@pytest.fixture(scope="module")
def certificate(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return certificates.make(tmp_path_factory.mktemp("tls"))


@pytest.fixture
def guarded(start_server: Any, certificate: Path, tmp_path: Path) -> Any:
    return start_server(
        *("--tls-keystore", str(certificate / "server.p12")),
        *("--tls-password", certificates.SERVER_PASSWORD, "--user", "u", "--password", PASSWORD),
        root=tmp_path / "guarded",
    )


def ids(spark: Any, first: int, last: int) -> Any:
    return spark.range(first, last, 1, 1).selectExpr("id", "timestamp_micros(id) AS ts")


def save(frame: Any, table: str, **options: str) -> None:
    writer = frame.write.format("questdb-sf").mode("append")
    writer.options(timestamp="ts", create_table="on", **options).save(table)


def test_the_table_has_every_key_and_explains_every_difference() -> None:
    page = (REPOSITORY / "docs/options.md").read_text("utf-8").partition("## Keys of the plain")[2]
    given = {pair.partition("=")[0] for case in CASES for pair in case.keys.split(";")}
    assert set(re.findall(r"(?m)(?:^\| |[:,] \[)`(\w+)`", page)) - given == {"addr"}
    for case in CASES:
        agree = len({verdict == OK for verdict in (case.released, case.sender, case.sink)}) == 1
        assert agree != bool(case.why), case


@pytest.mark.scripted
@pytest.mark.filterwarnings("ignore:.*burst of reconnections")
def test_each_key(spark: Any, server: Any, guarded: Any, certificate: Path, tmp_path: Path) -> None:
    frame = ids(spark, 0, 1)
    found = []
    for number, case in enumerate(CASES):
        tls = case.keys.startswith("tls_")
        text = f"wss::addr={guarded.addr};" if tls else f"ws::addr={server.addr};"
        text += (
            case.keys.replace("ROOTS", str(certificate / "roots.pem"))
            .replace("STORE", str(certificate / "roots.p12"))
            .replace("PHRASE", certificates.ROOTS_PASSWORD)
        )
        theirs, ours = (text.replace("DIR", f"{tmp_path}/{who}{number}") + ";" for who in "ab")
        found.append(
            Case(case.keys, by_released(theirs), by_sender(ours), by_sink(frame, ours), case.why)
        )
    unexpected = [str(case) for case in found if case not in CASES]
    assert not unexpected, "\n".join(unexpected)


@pytest.mark.parametrize(
    ("keys", "code"),
    [
        ("", "CONNECT_FAILED"),
        ("lazy_connect=off;", "CONNECT_FAILED"),
        ("reconnect_max_duration_millis=50;", "OUTAGE_BUDGET_EXHAUSTED"),
        ("reconnect_max_duration_millis=50;initial_connect_retry=off;", "CONNECT_FAILED"),
    ],
)
def test_the_first_connect(keys: str, code: str) -> None:
    text = f"ws::addr=127.0.0.1:{free_port()};{keys}"
    assert (by_released(text), by_sender(text)) == (NO, code)


@pytest.mark.parametrize("commit_on", ["ack", "store"])
def test_a_whole_string(
    spark: Any, server: Any, table: str, tmp_path: Path, commit_on: str
) -> None:
    text = (
        f"ws::addr={server.addr};sf_dir={tmp_path};sender_id=app;sf_durability=MEMORY;"
        "drain_orphans=on;lazy_connect=on;query_timeout_ms=5;transaction=off;max_name_len=255;"
        "on_server_error=auto;on_schema_error=terminal;on_write_error=retriable;"
    ) + "".join(f"{key}={LONGEST};" for key in (*TIMES, "ack_timeout_millis"))
    save(ids(spark, 0, 10), table, connect_string=text, commit_on=commit_on)
    server.assert_count(table, 10)


@pytest.mark.scripted
def test_slots_stay_apart_from_a_pool(spark: Any, new_server: Any, tmp_path: Path) -> None:
    """The sink's own ``app-N`` are adopted; those of pools are not, and no lane takes a pool's name."""
    server = new_server(port=free_port())
    slots = tmp_path / "sf"
    slots.mkdir()
    store = {"commit_on": "store", "sf_min_free_bytes": "0"}
    text = f"ws::addr={server.addr};sf_dir={slots};"
    for name in ("app-0", "app-ingest-0"):
        keys = f"sender_id={name};initial_connect_retry=async;close_flush_timeout_millis=0;"
        with questdb.Sender.from_conf(text + keys) as sender:
            sender.row("theirs", columns={"id": 1}, at=questdb.TimestampMicros(1))
            sender.flush()

    def of_pools() -> dict[Path, bytes]:
        files = [*slots.glob("app-0/*"), *slots.glob("app-ingest-0/*")]
        return {path: path.read_bytes() for path in files}

    def filled() -> set[str]:
        return {segment.parent.name for segment in slots.glob("*/*.sfa")}

    before = of_pools()
    save(ids(spark, 0, 5), "t", connect_string=text, sender_id="app", **store)
    end_writes(spark)
    save(
        ids(spark, 5, 10), "t", connect_string=text + "sender_id=app;", drain_orphans="off", **store
    )
    end_writes(spark)
    assert filled() == {"app-0", "app-ingest-0", "app-1", "app.spark-0"}

    server.start()
    save(ids(spark, 10, 15), "t", connect_string=text + "sender_id=app;drain_orphans=off;", **store)
    server.assert_count("t", 15)
    eventually("the adopted slot is empty", lambda: "app-1" not in filled())
    assert of_pools() == before
    assert server.untouched("theirs")


WITHOUT_ADDRESS = """
    import json, sys
    from pathlib import Path
    from questdb_sf.spark import SinkOptions, plan
    from tests.harness.spark import session, sql_tab
    from tests.harness.waiting import eventually

    spark = session("variable", Path(sys.argv[1]))
    frame = spark.range(10).selectExpr("id", "timestamp_micros(id) AS ts")
    options = SinkOptions(table="t", timestamp="ts", create_table=True)
    # A plan gives the server only seconds, which a new JVM may spend on loading TLS.
    eventually("an answer", lambda: plan(frame, options).table != "unknown")
    print(options.to_options(), plan(frame, options).table)
    frame.write.format("questdb-sf").options(**options).mode("append").save()
    print(json.dumps(sql_tab(spark, after=-1)), spark.sparkContext.getConf().getAll())
    try:  # with an address the variable is not used, so its password goes to no other server
        plan(frame, {**options, "addr": sys.argv[2], "tls": "on", "tls_ca": "os_roots"})
    except Exception as error:
        print(error)
"""


@pytest.mark.scripted
def test_the_variable_names_the_server(guarded: Any, certificate: Path, tmp_path: Path) -> None:
    environment = os.environ | {
        "QDB_CLIENT_CONF": f"wss::addr={guarded.addr};{LOGIN};tls_ca=os_roots;",
        "SSL_CERT_FILE": str(certificate / "roots.pem"),
    }
    work = tmp_path / "spark"
    shown = ran(
        WITHOUT_ADDRESS,
        str(work),
        guarded.addr,
        seconds=2 * PATIENCE_SECONDS,
        env=environment,
        cwd=REPOSITORY,
    )
    guarded.assert_count("t", 10)
    assert "missing" in shown.splitlines()[0]
    assert "AUTH_FAILED" in shown.splitlines()[-1]
    assert PASSWORD not in shown + (work / "spark.log").read_text("utf-8")
