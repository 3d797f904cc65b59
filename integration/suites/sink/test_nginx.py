"""Behind a real nginx with the manual's configuration, and through a real forward proxy."""

import json
import signal
from contextlib import ExitStack

import pytest

from integration.proofs.clusters import proxies
from integration.proofs.clusters.proxies import PROXY_PASSWORD, PROXY_USER, certify, openssl
from questdb_sf import cli
from questdb_sf.errors import QuestDBSfError
from tests.harness.ports import free_port
from tests.harness.spark import feed, last_execution, rows, sql_tab, write_stream

KEY_PASSWORD = "made-up-for-the-key"


class Site:
    """Starts the proxies. ``options`` lead through those that run."""

    def __init__(self, server, folder, stack):
        self.server, self.folder, self.stack, self.port = server, folder, stack, free_port()
        proxies.certify_all(folder)
        self.options = {
            "addr": f"127.0.0.1:{self.port}/questdb",
            "tls": "on",
            "tls_roots": f"{folder}/ca.pem",
        }
        self.options |= self.files("client.pem", "client.key")

    def files(self, certificate, key=None):
        return {
            "client_cert": f"{self.folder}/{certificate}",
            "client_key": key and f"{self.folder}/{key}",
        }

    def nginx(self, changes=None):
        changes = {"127.0.0.1:9000": self.server.addr, **(changes or {})}
        return self.stack.enter_context(proxies.nginx(self.folder, self.port, changes))

    def forward(self):
        port = free_port()
        self.stack.enter_context(proxies.tinyproxy(self.folder, port, self.port))
        self.options["proxy"] = f"http://{PROXY_USER}:{PROXY_PASSWORD}@127.0.0.1:{port}"

    def tunnels(self):
        return (self.folder / "tinyproxy.log").read_text().count("CONNECT 127.0.0.1")

    def conf(self, **changes):
        options = self.options | changes
        pairs = "".join(f"{key}={value};" for key, value in options.items() if value)
        return f"{'wss' if options['tls'] else 'ws'}::{pairs}"

    def send(self, table, **changes):
        from questdb_sf.sender import Micros, Sender

        with Sender(self.conf(**changes)) as sender:
            sender.row(table, columns={"n": 1}, at=Micros(1))
            assert sender.drain(timeout=60)


@pytest.fixture
def site(server, tmp_path):
    with ExitStack() as stack:
        yield Site(server, tmp_path, stack)


@pytest.mark.spark
def test_a_stream_goes_through_reloads_and_is_read_back(site, spark, table, tmp_path, spark_log):
    nginx, before = site.nginx(), last_execution(spark)
    site.forward()
    source = feed(tmp_path / "source", 1)
    options = site.options | {
        "table": table,
        "timestamp": "ts",
        "create_table": "on",
        "dedup_keys": "id",
    }
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", options)
    for first in (50, 100, 150):
        source.add(rows(first, first + 50))
        nginx.send_signal(signal.SIGHUP)
        query.processAllAvailable()
    query.stop()
    tunnels = site.tunnels()
    stored = spark.read.format("questdb-sf").options(**options).load()
    given = spark.read.schema(source.schema).json(str(source.directory))
    assert sorted(stored.select(given.columns).collect()) == sorted(given.collect())
    assert site.tunnels() > tunnels > 0
    assert PROXY_PASSWORD not in spark_log() + json.dumps(sql_tab(spark, after=before))


@pytest.mark.parametrize(
    ("mistake", "words"),
    [
        ("no upgrade", ["400", "headers Upgrade and Connection"]),
        ("no certificate", ["No required SSL certificate", "set client_cert"]),
        ("wrong certificate", ["SSL certificate error", "an authority that the proxy accepts"]),
        ("plain HTTP", ["plain HTTP request was sent to HTTPS port", "tls=on"]),
        ("wrong prefix", ["404", "check the path prefix /qdb"]),
        ("no prefix", ["404", "under a path prefix"]),
        ("prefix passed on", ["404", "that the proxy removes it"]),
    ],
)
def test_check_names_the_mistake(site, capsys, mistake, words):
    site.nginx(
        {
            "no upgrade": {"proxy_set_header": "#"},
            "prefix passed on": {f"{site.server.addr}/": site.server.addr},
        }.get(mistake)
    )
    changes = {
        "no certificate": dict.fromkeys(("client_cert", "client_key")),
        "wrong certificate": site.files("stranger.pem", "stranger.key"),
        "plain HTTP": dict.fromkeys(("tls", "tls_roots", "client_cert", "client_key")),
        "wrong prefix": {"addr": f"127.0.0.1:{site.port}/qdb"},
        "no prefix": {"addr": f"127.0.0.1:{site.port}"},
    }
    assert cli.main(["check", site.conf(**changes.get(mistake, {}))]) == 1
    said = " ".join(capsys.readouterr().out.split())
    assert all(word in said for word in words), said
    assert not any(word in said for word in ("ws::", "tls=off", "QuestDB 10", "speaks QWP")), said


def test_keys_in_each_usual_form(site, server, table):
    site.nginx()
    folder, locked = site.folder, f"-passout pass:{KEY_PASSWORD}"
    certify(folder, "rsa", key="rsa:2048")
    certify(folder, "edwards", key="ed25519")
    openssl(folder, "pkey -traditional -in rsa.key -out pkcs1.key")
    openssl(folder, "pkey -traditional -in client.key -out sec1.key")
    openssl(folder, f"pkcs8 -topk8 -in client.key -out locked.key {locked}")
    openssl(folder, f"pkcs12 -export -in client.pem -inkey client.key -out client.p12 {locked}")
    both = (folder / "client.key").read_text() + (folder / "client.pem").read_text()
    (folder / "both.pem").write_text(both, encoding="utf-8-sig", newline="\r\n")
    forms = (
        "rsa.pem pkcs1.key",
        "client.pem sec1.key",
        "edwards.pem edwards.key",
        "client.pem locked.key",
        "client.p12",
        "both.pem",
    )
    for form in forms:
        site.send(table, **site.files(*form.split()), client_key_password=KEY_PASSWORD)
    for form, words in {
        "stranger.pem stranger.key": "SSL certificate error",
        "client.pem stranger.key": "does not belong",
        "client.pem locked.key": "check client_key_password",
        "client.p12": "check client_key_password",
        "client.pem": "set client_key",
        "none.pem": "cannot be read",
    }.items():
        with pytest.raises(QuestDBSfError, match=words):
            site.send(table, **site.files(*form.split()), client_key_password="wrong")
    server.assert_count(table, len(forms))


def test_a_name_without_a_dot_reaches_the_proxy(site, server, table):
    site.nginx({"location": "if ($ssl_server_name != localhost) { return 421; } location"})
    site.send(table, addr=f"localhost:{site.port}/questdb")
    server.assert_count(table, 1)


def test_a_proxy_is_used_only_on_request(site, monkeypatch):
    site.nginx()
    site.forward()
    monkeypatch.setenv("https_proxy", site.options.pop("proxy"))
    monkeypatch.setenv("no_proxy", "")
    assert (cli.main(["check", site.conf()]), site.tunnels()) == (0, 0)
    assert (cli.main(["check", site.conf(proxy="system")]), site.tunnels()) == (0, 3)


def test_a_refusal_of_the_forward_proxy_is_named(site, server, table):
    site.nginx()
    site.forward()
    for words, changes in {
        "HTTP 40[17].*proxy_password": {
            "proxy_username": PROXY_USER,
            "proxy_password": KEY_PASSWORD,
        },
        "HTTP 403.*allows CONNECT": {"addr": server.addr},
        "through the proxy.*refused": {"proxy": f"127.0.0.1:{free_port()}"},
    }.items():
        with pytest.raises(QuestDBSfError, match=words) as caught:
            site.send(table, **changes)
        assert "made-up" not in str(caught.value)
    site.send(table)
    server.assert_count(table, 1)
