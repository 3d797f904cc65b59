"""The CLI and ``Sender`` take input as people save and type it, in any locale."""

import json
import os
import subprocess
import sys

import pytest

from questdb_sf._engine import commands
from questdb_sf.errors import ConfigError
from tests.harness.ports import free_port
from tests.unit.slot_tools import answer

LOCALES = {"C": {"LC_ALL": "C"}, "not installed": {"LANG": "xx_XX.UTF-8"}}
WRITE = """
import sys
from questdb_sf.sender import Micros, Sender
with Sender(sys.argv[1]) as sender:
    sender.row(sys.argv[2], columns={"città": "Zürich"}, at=Micros(1))
"""


def python(locale, *arguments):
    others = {k: v for k, v in os.environ.items() if not k.startswith(("LC_", "LANG"))}
    result = subprocess.run(
        [sys.executable, *map(str, arguments)],
        env=others | LOCALES[locale],
        capture_output=True,
        encoding="utf-8",
        timeout=120,
        check=False,
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.mark.parametrize("locale", ["C", pytest.param("not installed", marks=pytest.mark.nightly)])
def test_names_paths_and_values_survive_the_locale(server, table, tmp_path, locale):
    name, sf_dir = f"{table}_é", tmp_path / "données"
    stored = (
        f"ws::addr=127.0.0.1:{free_port()};sf_dir={sf_dir};sf_min_free_bytes=0;"
        "initial_connect_retry=async;close_flush_timeout_millis=0;\n"
    )
    python(locale, "-c", WRITE, stored, name)
    cli = ("-m", "questdb_sf.cli")
    to = (
        "--json",
        "--any-target",
        "--connect-string",
        f"ws::addr={server.addr};sf_min_free_bytes=0;",
    )
    drained = json.loads(python(locale, *cli, "slots", "drain", sf_dir / "default", *to))
    assert drained["slot"] == str(sf_dir / "default")
    server.await_count(name, 1)
    assert server.sql(f'SELECT "città" FROM "{name}"') == [["Zürich"]]
    assert f"table {name}: exists: città" in python(locale, *cli, "check", server.addr, name)


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("[::1]:9000", "ws::addr=[::1]:9000;"),
        (" h:9000;\r\n", "ws::addr=h:9000;"),
        ("https://h:9000/", "wss::addr=https://h:9000/;"),
        ("http://[::1]:9000", "ws::addr=http://[::1]:9000;"),
        ("\ufeffws::addr=h;\n", "\ufeffws::addr=h;\n"),
    ],
)
def test_a_server_argument_becomes_a_connect_string(typed, meant):
    assert commands.connect_string(typed) == meant


def test_credentials_for_a_bare_address_of_another_host_need_a_scheme():
    for server, options in (("h:9000;token=t", []), ("localhost,h", ["password=p"])):
        with pytest.raises(ConfigError, match="put ws::addr= there"):
            commands.connect_string(server, options)
        assert commands.connect_string(f"ws::addr={server}", options) == f"ws::addr={server}"
    assert commands.connect_string("[::1]:9000", ["token=t"]) == "ws::addr=[::1]:9000;"


@pytest.mark.nightly
def test_a_schema_saved_by_powershell_and_an_address_from_a_browser(
    server, table, tmp_path, capsys
):
    field = {"name": "città", "type": "long", "nullable": True, "metadata": {}}
    text = json.dumps({"type": "struct", "fields": [field]}, ensure_ascii=False) + "\r\n"
    (tmp_path / "schema").write_bytes(text.encode("utf-8-sig"))
    options = ("--schema", tmp_path / "schema", "--option", "create_table=on")
    status, report = answer(capsys, "check", f"http://{server.addr}/", table, *options)
    assert status == 0, report
    assert "column città" in [finding["about"] for finding in report["findings"]]


def test_a_connect_string_has_a_limit(server, capsys):
    status, report = answer(capsys, "check", f"ws::addr={server.addr};token={'t' * 200_000};")
    assert (status, report["error"]["code"]) == (2, "CONFIG_INVALID_VALUE")
