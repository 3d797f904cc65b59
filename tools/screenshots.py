"""``make screenshots``: pictures of the docs, a notebook and the dashboard, in ``docs/images``.

Needs ``chromium`` and ``prometheus`` on the path, and Grafana on the path or in ``GRAFANA_HOME``. Without Grafana the
dashboard is skipped. Fails if a page cuts code off, a dashboard query shows nothing, or Grafana refuses a request.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http import HTTPStatus
from pathlib import Path
from typing import Any

import requests
from playwright.sync_api import sync_playwright

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from questdb_sf.spark import jar_path
from tests.harness import servers
from tests.harness.ports import free_port
from tests.harness.reports import REPOSITORY, say
from tests.harness.waiting import eventually

IMAGES = REPOSITORY / "docs/images"
MONITORING = REPOSITORY / "examples/monitoring"
DASHBOARD = MONITORING / "grafana-dashboard.json"
DRIVER = "spark:4040"
"""The driver's address in compose.yaml, and its name in the legends."""
PHASE_SECONDS = 40
"""How long the stream runs before, during and after the outage."""
CUT_OFF = """[...document.querySelectorAll('div:not(.highlight-text) > .highlight pre')]
    .some(code => code.scrollWidth > code.clientWidth + 1)"""
GRAFANA_SETTINGS = {
    # As in compose.yaml.
    "GF_AUTH_ANONYMOUS_ENABLED": "true",
    "GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH": str(DASHBOARD),
    # No traffic from or to other machines.
    "GF_SERVER_HTTP_ADDR": "127.0.0.1",
    "GF_ANALYTICS_REPORTING_ENABLED": "false",
    "GF_ANALYTICS_CHECK_FOR_UPDATES": "false",
    "GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES": "false",
    "GF_PLUGINS_PREINSTALL_DISABLED": "true",
    "GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED": "true",
    "GF_SECURITY_DISABLE_GRAVATAR": "true",
}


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


def dashboard(page: Any, url: str, start: float, end: float) -> None:
    """Captures Grafana's home page from ``start`` to ``end``, once every query shows its number or its line."""
    page.set_viewport_size({"width": 1280, "height": 1150})  # Grafana loads only panels in view
    statuses: dict[str, int] = {}
    page.on("response", lambda answer: statuses.update({answer.url: answer.status}))
    page.goto(f"{url}/?from={start * 1000:.0f}&to={end * 1000:.0f}&theme=light&kiosk")
    for panel in json.loads(DASHBOARD.read_text())["panels"]:
        box = page.get_by_test_id(f"data-testid Panel header {panel['title']}")
        for target in panel["targets"]:
            legend = target["legendFormat"].replace("{{instance}}", DRIVER)
            shown = re.compile(r"^\d+(\.\d+)?$") if panel["type"] == "stat" else legend
            box.get_by_text(shown, exact=True).wait_for()
    if refused := [asked for asked, status in statuses.items() if status >= HTTPStatus.BAD_REQUEST]:
        raise SystemExit(f"Grafana refused {', '.join(refused)}")
    page.screenshot(path=IMAGES / "dashboard.png")


def grafana_home() -> Path | None:
    """Finds the directory with Grafana's ``bin``, ``conf`` and ``public``."""
    if named := os.environ.get("GRAFANA_HOME"):
        if not Path(named, "bin/grafana").is_file():
            raise SystemExit(f"GRAFANA_HOME={named} has no bin/grafana")
        return Path(named).resolve()
    if program := shutil.which("grafana"):
        prefix = Path(program).resolve().parents[1]
        for home in (prefix, prefix / "share/grafana"):
            if (home / "conf/defaults.ini").is_file() and (home / "bin/grafana").is_file():
                return home
    return None


@contextmanager
def grafana(home: Path, work: Path, prometheus: str) -> Iterator[str]:
    """Runs Grafana with the data source and dashboard of compose.yaml. Yields its URL."""
    provisioning, port = work / "provisioning", free_port()
    for kind in ("alerting", "dashboards", "datasources", "plugins"):
        (provisioning / kind).mkdir(parents=True)
    for kind, name, in_compose, here in (
        ("datasources", "grafana-datasource.yml", "prometheus:9090", prometheus),
        ("dashboards", "grafana-dashboards.yml", "/etc/grafana/dashboards", str(MONITORING)),
    ):
        text = (MONITORING / "compose" / name).read_text()
        (provisioning / kind / name).write_text(text.replace(in_compose, here))
    (work / "plugins").mkdir()
    settings = {
        **GRAFANA_SETTINGS,
        "GF_SERVER_HTTP_PORT": str(port),
        "GF_PATHS_PROVISIONING": str(provisioning),
        "GF_PATHS_DATA": str(work),
        "GF_PATHS_PLUGINS": str(work / "plugins"),
        "GF_LOG_MODE": "console",
        "GF_LOG_LEVEL": "error",
    }
    url = f"http://127.0.0.1:{port}"

    def version() -> Any:
        with suppress(requests.ConnectionError):
            return requests.get(f"{url}/api/health", timeout=60).json().get("version")
        return None

    with running(work, home / "bin/grafana", "server", f"--homepath={home}", **settings):
        say(f"screenshots: Grafana {eventually('Grafana answers', version, pause=1)}")
        yield url


@contextmanager
def running(work: Path, *command: str | Path, **variables: str) -> Iterator[None]:
    """Runs a program in ``work``, with extra environment variables, for the duration of the block."""
    environment = {**os.environ, **variables}
    with subprocess.Popen(command, cwd=work, env=environment, start_new_session=True) as process:
        try:
            yield
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def outage(page: Any, server: Any, work: Path, home: Path | None) -> None:
    """Runs the stream and the Prometheus of compose.yaml through an outage. ``home`` is Grafana's."""
    compose, port, prometheus = MONITORING / "compose", free_port(), f"127.0.0.1:{free_port()}"
    settings = (compose / "prometheus.yml").read_text().replace(DRIVER, f"127.0.0.1:{port}")
    settings += f'        labels: {{instance: "{DRIVER}"}}\n'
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
        end = time.time()
        if home:
            with grafana(home, work / "grafana", prometheus) as url:
                dashboard(page, url, start, end)


def main() -> None:
    """Takes all screenshots."""
    if missing := [name for name in ("chromium", "prometheus") if not shutil.which(name)]:
        raise SystemExit(f"not on the path; on Debian: apt-get install {' '.join(missing)}")
    if not subprocess.check_output(["fc-list", ":charset=1f4cb"]):
        raise SystemExit(
            "Spark's UI needs emojis; on Debian: apt-get install fonts-noto-color-emoji"
        )
    home = grafana_home()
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
        outage(page, server, Path(work), home)
    say(f"screenshots: {IMAGES}")
    if not home:
        say("screenshots: skipped dashboard.png: no Grafana found. Install it and set GRAFANA_HOME")


if __name__ == "__main__":
    main()
