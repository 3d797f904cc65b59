"""``doctor`` tries the extras in the installed Spark."""

from __future__ import annotations

import json
from zipfile import ZipFile

import questdb_sf.spark
from questdb_sf import cli, doctor


def test_doctor_names_the_extras_whose_internals_are_missing(tmp_path, monkeypatch, capsys):
    """The jar asks for a method and a class that no Spark has."""
    changed = tmp_path / "changed.jar"
    with ZipFile(questdb_sf.spark.jar_path()) as jar, ZipFile(changed, "w") as copy:
        for name in jar.namelist():
            content = jar.read(name)
            for word in (b"resolvedCheckpointRoot", b"MonotonicallyIncreasingID"):
                content = content.replace(word, word.upper())
            copy.writestr(name, content)
    monkeypatch.setattr(questdb_sf.spark, "jar_path", lambda: changed)
    monkeypatch.setattr(doctor, "outages", list)  # other tests may be in an outage
    for name in ("QDB_CLIENT_CONF", "QUESTDB_ADDR"):
        monkeypatch.delenv(name, raising=False)

    assert cli.main(["doctor", "--json"]) == 0
    found = json.loads(capsys.readouterr().out)["findings"]
    working, *failed = (one for one in found if one["about"].startswith("extra"))
    assert [one["about"] for one in failed] == ["extra 'gather'", "extra 'checkpoint'"], found
    assert "trigger" in working["what"]
    assert "checkpoint" not in working["what"]
