"""The dashboard's tile for the gauge ``health_code`` shows the word of each state."""

from __future__ import annotations

import json

from questdb_sf.spark._options import tables
from tests.lint.test_dashboard import DASHBOARD


def test_each_code_has_its_word_and_only_ok_is_green() -> None:
    panels = json.loads(DASHBOARD.read_text(encoding="utf-8"))["panels"]
    (tile,) = [one for one in panels if "health_code" in one["targets"][0]["expr"]]
    (override,) = tile["fieldConfig"]["overrides"]
    by_code, no_data = override["properties"][0]["value"]
    shown = by_code["options"]
    assert {one["text"]: int(code) for code, one in shown.items()} == tables()["health"]
    assert [one["text"] for one in shown.values() if one["color"] == "green"] == ["ok"]
    assert [no_data] == tile["fieldConfig"]["defaults"]["mappings"]
