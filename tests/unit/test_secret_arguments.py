"""No command repeats a secret that it was given in the wrong place."""

from __future__ import annotations

import pytest

from questdb_sf import cli


@pytest.mark.parametrize(
    "line",
    [
        "sql host SELECT password=hunter2",
        "sql host SELECT hunter2",
        "sql host password=hunter2",
        "sql host SELECT --password hunter2",
        "sql host SELECT --pw=hunter2",
        "sql host SELECT -phunter2",
        "sql host --json=password=hunter2",
        "check host token=hunter2",
        "verify host --only password=hunter2",
        "doctor ws::addr=host;password=hunter2;",
        "slots list https://admin:hunter2@host",
        "manual password=hunter2",
        "server --port password=hunter2",
        "server --p=hunter2",
        "dlq replay dir --to host --t=token=hunter2",
        "--pw hunter2 check host",
        "ws::addr=host;password=hunter2; check",
    ],
)
def test_a_misplaced_secret_is_not_shown(line: str, capsys: pytest.CaptureFixture[str]) -> None:
    for more in ([], ["--json"]):
        assert cli.main([*line.split(), *more]) == 2
        assert "hunter2" not in "".join(capsys.readouterr())


def test_an_existing_path_is_no_secret(tmp_path) -> None:
    (folder := tmp_path / "coin=token=btc").mkdir()
    assert cli.main(["slots", "list", str(folder)]) == 0


def test_unknown_arguments_keep_their_names(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["check", "host", "table", "--jsno", "password=x"]) == 2
    assert "unrecognized arguments: --jsno password=***" in capsys.readouterr().err
