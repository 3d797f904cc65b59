"""`questdb-sf server`, and `questdb-sf demo` against a server of the user's."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests

from questdb_sf import cli
from tests.harness.ports import free_port

pytestmark = pytest.mark.nightly

COMMAND = Path(sys.executable).parent / "questdb-sf"


@contextmanager
def local_server(directory: Path, stop: signal.Signals, *arguments: str):
    command = [COMMAND, "server", "--json", "--port", str(free_port()), "--dir", directory]
    with subprocess.Popen(
        [*command, *arguments], stdout=subprocess.PIPE, start_new_session=True
    ) as process:
        try:
            yield json.loads(process.stdout.readline())
        finally:
            # Ctrl-C goes to the whole group, and `kill` to one process.
            (os.killpg if stop == signal.SIGINT else os.kill)(process.pid, stop)
    assert process.returncode == 0
    with pytest.raises(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def test_the_server_keeps_its_data_and_the_demo_leaves_only_markers(tmp_path: Path, capsys) -> None:
    def sql(query: str) -> list | None:
        answer = requests.get(f"{http}/exec", {"query": query}, auth=("u", "s3cret"), timeout=60)
        answer.raise_for_status()
        return answer.json().get("dataset")

    pg_port = free_port()
    with local_server(tmp_path, signal.SIGINT, "--pg-port", str(pg_port)) as ready:
        http = f"http://{ready['addr']}"
        assert (ready["pg"], ready["dir"]) == (pg_port, str(tmp_path))
        assert "<html" in requests.get(f"{http}/index.html", timeout=60).text
        sql("CREATE TABLE readings AS (SELECT x FROM long_sequence(2))")
        assert cli.main(["server", "--json", "--port", "0", "--dir", str(tmp_path)]) == 2
        assert json.loads(capsys.readouterr().out)["error"]["code"] == "CONFIG_CONFLICT"
    with local_server(
        tmp_path, signal.SIGTERM, "--", "--user", "u", "--password", "s3cret"
    ) as ready:
        http = f"http://{ready['addr']}"
        assert cli.main(["demo", "--json", "--addr", ready["addr"]]) == 2
        assert "401" in json.loads(capsys.readouterr().out)["error"]["message"]
        done = subprocess.run(
            [
                COMMAND,
                "demo",
                "--addr",
                f"ws::addr={ready['addr']};username=u;password=${{env:PW}};",
            ],
            env={**os.environ, "PW": "s3cret"},
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        result = json.loads(done.stdout)
        assert result["rows_in_questdb"] == result["rows_read"] > 0
        assert result["differing"] == result["reconnects"] == result["rows_at_kill"] == 0
        left = sql("SELECT table_name FROM tables() ORDER BY table_name")
        assert left == [["questdb_sf_begun"], ["questdb_sf_commits"], ["readings"]]
        assert sql("readings") == [[1], [2]]
