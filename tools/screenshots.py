"""``make screenshots``: pictures of the docs, a notebook, the SQL tab and the dashboard's panels, in ``docs/images``.

Needs ``chromium`` and ``prometheus`` on the path. Fails if a page cuts code off, or a dashboard query returns nothing.
"""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import requests
from matplotlib.figure import Figure
from playwright.sync_api import sync_playwright

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from harness import servers
from harness.reports import REPOSITORY, say
from harness.server import free_port
from harness.spark import eventually
from questdb_sf.spark import jar_path

IMAGES = REPOSITORY / "docs/images"
MONITORING = REPOSITORY / "monitoring"
PHASE_SECONDS = 40
"""How long the stream runs before, during and after the outage."""
CUT_OFF = """[...document.querySelectorAll('div:not(.highlight-text) > .highlight pre')]
    .some(code => code.scrollWidth > code.clientWidth + 1)"""


def docs(page: Any) -> None:
    """Saves desktop and phone screenshots of the landing page in ``build``. Checks every page for clipped code."""
    site = REPOSITORY / "build/docs"
    for width in (1280, 400):
        page.set_viewport_size({"width": width, "height": 1100})
        for path in sorted(site.glob("*.html")):
            page.goto(path.as_uri())
            if page.evaluate(CUT_OFF):
                raise SystemExit(f"{path.name} cuts code off at {width} px")
            if path.stem == "index":
                page.screenshot(path=site.parent / f"landing-{width}.png")


def notebook(page: Any, work: Path) -> None:
    """Runs the example notebook and captures the cell that watches the stream."""
    convert = [sys.executable, "-m", "nbconvert", "--execute", "--to=html", f"--output-dir={work}"]
    subprocess.run([*convert, REPOSITORY / "examples/notebook.ipynb"], check=True)
    page.set_viewport_size({"width": 900, "height": 1100})
    page.goto((work / "notebook.html").as_uri())
    page.add_style_tag(content="[data-mime-type$=stderr] {display: none}")  # Spark's log
    page.locator(".jp-CodeCell", has_text="= watch(").screenshot(path=IMAGES / "notebook.png")


def sql_tab(page: Any, ui: str) -> None:
    """Captures the plan of the micro-batch that reported the reconnect."""
    (application,) = requests.get(f"{ui}/api/v1/applications", timeout=60).json()
    url = f"{ui}/api/v1/applications/{application['id']}/sql?length=10000"
    batch = next(
        execution["id"]
        for execution in requests.get(url, timeout=60).json()
        for node in execution["nodes"]
        for metric in node["metrics"]
        if metric["name"] == "reconnected" and metric["value"] != "0"
    )
    page.set_viewport_size({"width": 1100, "height": 1000})
    page.goto(f"{ui}/SQL/execution/?id={batch}")
    page.locator("#plan-viz-graph svg").get_by_text("WriteToDataSourceV2").first.click()
    page.screenshot(path=IMAGES / "sql-tab.png")


def dashboard(prometheus: str, start: float) -> None:
    """Plots the dashboard's panels, with its own layout and queries, from what Prometheus scraped since ``start``."""
    panels = json.loads((MONITORING / "grafana-dashboard.json").read_text())["panels"]
    figure = Figure(figsize=(12, 8), layout="constrained")
    rows = {panel["gridPos"]["y"]: panel["gridPos"]["h"] for panel in panels}
    strips = figure.subfigures(len(rows), height_ratios=list(rows.values()))
    for top, strip in zip(rows, strips, strict=True):
        row = [panel for panel in panels if panel["gridPos"]["y"] == top]
        for panel, axes in zip(row, strip.subplots(1, len(row)), strict=True):
            unit = panel["fieldConfig"]["defaults"]["unit"]
            axes.set_title(panel["title"] + (f" ({unit})" if unit in ("s", "ms") else ""))
            for target in panel["targets"]:
                seconds, values = series(prometheus, target["expr"], start)
                if panel["type"] == "stat":
                    axes.text(0.5, 0.5, f"{values[-1]:.0f}", size=26, ha="center", va="center")
                    axes.set(xticks=[], yticks=[])
                else:
                    axes.plot(seconds, values, label=target["legendFormat"].split("{")[0])
                    axes.set_xlabel("seconds")
            if len(panel["targets"]) > 1:
                axes.legend()
    figure.savefig(IMAGES / "dashboard.png", dpi=90)


def series(prometheus: str, expression: str, start: float) -> tuple[list[float], list[float]]:
    """Seconds since ``start`` and values of a dashboard query, which must return exactly one series."""
    query = expression.replace("$instance", ".*").replace("$__rate_interval", "20s")
    span = {"query": query, "start": str(start), "end": str(time.time()), "step": "5"}
    answer = requests.get(f"{prometheus}/api/v1/query_range", params=span, timeout=60)
    answer.raise_for_status()
    found = answer.json()["data"]["result"]
    if len(found) != 1:
        raise SystemExit(f"{len(found)} series instead of one for {query}")
    points = found[0]["values"]
    return [at - start for at, _ in points], [float(value) for _, value in points]


@contextmanager
def running(work: Path, *command: str | Path) -> Iterator[None]:
    """Runs a program in ``work`` for the duration of the block."""
    with subprocess.Popen(command, cwd=work, start_new_session=True) as process:
        try:
            yield
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def outage(page: Any, server: Any, work: Path) -> None:
    """Runs the stream and the Prometheus of compose.yaml through an outage."""
    compose, port, prometheus = MONITORING / "compose", free_port(), f"127.0.0.1:{free_port()}"
    settings = (compose / "prometheus.yml").read_text().replace("spark:4040", f"127.0.0.1:{port}")
    (work / "prometheus.yml").write_text(settings)
    shutil.copy(MONITORING / "prometheus-alerts.yml", work / "alerts.yml")
    submit = ["spark-submit", f"--properties-file={compose}/spark.conf", f"--jars={jar_path()}"]
    scrape = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data"]
    with (
        running(work, *submit, f"--conf=spark.ui.port={port}", compose / "stream.py"),
        running(work, *scrape, f"--web.listen-address={prometheus}", "--log.level=warn"),
    ):
        eventually("the first rows", lambda: server.count("readings") > 20_000, pause=1)
        start = time.time()
        for step in (server.kill, server.start):
            time.sleep(PHASE_SECONDS)
            say(f"screenshots: {step.__name__} the server")
            step()
        time.sleep(PHASE_SECONDS)
        dashboard(f"http://{prometheus}", start)
        sql_tab(page, f"http://127.0.0.1:{port}")


def main() -> None:
    """Takes all screenshots."""
    if missing := [name for name in ("chromium", "prometheus") if not shutil.which(name)]:
        raise SystemExit(f"not on the path; on Debian: apt-get install {' '.join(missing)}")
    os.environ["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    with (
        tempfile.TemporaryDirectory() as work,
        servers.new_server(Path(work) / "root") as server,
        sync_playwright() as playwright,
    ):
        os.environ["QUESTDB_ADDR"] = server.addr
        page = playwright.chromium.launch(executable_path=shutil.which("chromium")).new_page()
        page.route("https://**", lambda route: route.abort())  # the notebook links to CDNs
        docs(page)
        notebook(page, Path(work))
        outage(page, server, Path(work))
    say(f"screenshots: {IMAGES}")


if __name__ == "__main__":
    main()
