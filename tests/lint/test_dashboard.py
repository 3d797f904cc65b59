"""The dashboard and the alerts ask for each metric in the right way, and say what to do."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark._options import tables

REPO = Path(__file__).resolve().parents[2]
PAGE = REPO / "docs/monitoring.md"
DASHBOARD = REPO / "examples/monitoring/grafana-dashboard.json"
ALERTS = REPO / "examples/monitoring/prometheus-alerts.yml"
SUFFIX = {"COUNTER": "Count", "GAUGE": "Value"}
KINDS = {f"{one['key']}_{SUFFIX[one['kind']]}": one["kind"] for one in tables()["metrics"]}


def expressions() -> list[str]:
    """Returns the Prometheus queries of the dashboard and alerts."""
    alerts = re.findall(r"^ +expr: (.+)$", ALERTS.read_text(encoding="utf-8"), re.MULTILINE)
    board = json.loads(DASHBOARD.read_text(encoding="utf-8"))
    shown = [target["expr"] for panel in board["panels"] for target in panel["targets"]]
    asked = [
        item["query"]["query"]
        for item in board["templating"]["list"]
        if item["name"] != "datasource"
    ]
    return [*alerts, *shown, *asked]


def test_what_grows_is_asked_for_its_growth_and_the_rest_for_its_value() -> None:
    """The rate() of a gauge and the raw value of a counter are meaningless."""
    for expression in expressions():
        if expression.startswith("label_values"):
            continue
        for call, name in re.findall(r"(?:(\w+)\()?metrics_\w+?_SfPlugin_(\w+)", expression):
            wanted = "COUNTER" if call in ("rate", "increase") else "GAUGE"
            assert KINDS[name] == wanted, expression


def test_each_alert_says_what_it_means_and_what_to_do() -> None:
    yaml = pytest.importorskip("yaml")
    (group,) = yaml.safe_load(ALERTS.read_text(encoding="utf-8"))["groups"]
    rules: list[dict[str, Any]] = group["rules"]
    names = [rule["alert"] for rule in rules]
    assert len(set(names)) == len(names) == len(re.findall(r"^ +expr:", ALERTS.read_text(), re.M))
    part = PAGE.read_text(encoding="utf-8").split("\n## Alerts\n")[1].split("\n## ")[0]
    for rule in rules:
        notes = rule["annotations"]
        assert notes["summary"]
        assert notes["description"]
        assert rule["alert"] in part, "the page names it"
        assert notes["runbook"] == "docs/monitoring.md#alerts"


def test_panels_of_the_dashboard_do_not_overlap_and_have_a_text() -> None:
    panels = json.loads(DASHBOARD.read_text(encoding="utf-8"))["panels"]
    taken: set[tuple[int, int]] = set()
    for panel in panels:
        assert panel["description"].strip(), panel["title"]
        place = panel["gridPos"]
        cells = {
            (x, y)
            for x in range(place["x"], place["x"] + place["w"])
            for y in range(place["y"], place["y"] + place["h"])
        }
        assert max(x for x, _ in cells) < 24, panel["title"]
        assert not cells & taken, panel["title"]
        taken |= cells
    assert len({panel["id"] for panel in panels}) == len(panels)


def test_tiles_are_not_green_when_the_driver_is_gone() -> None:
    """A range query keeps the last value, and Grafana gives "no data" the first threshold's colour."""
    panels = json.loads(DASHBOARD.read_text(encoding="utf-8"))["panels"]
    tiles = [panel for panel in panels if panel["type"] == "stat"]
    assert tiles
    for tile in tiles:
        assert all(target["instant"] and not target["range"] for target in tile["targets"])
        (mapping,) = tile["fieldConfig"]["defaults"]["mappings"]
        assert mapping["options"]["match"] == "null"
        assert mapping["options"]["result"]["color"] == "orange"
