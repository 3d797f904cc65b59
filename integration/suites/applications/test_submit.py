"""spark-submit with the package as an archive: one jar, and no secret where Spark shows settings."""

import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

import questdb_sf
from questdb_sf.spark import jar_path
from tests.harness.waiting import PATIENCE_SECONDS

pytestmark = [pytest.mark.spark, pytest.mark.nightly]

VERSION = questdb_sf.__version__
SECRET = "hunter2-"
CATALOG = "org.questdbsf.spark.QuestDbCatalog"

JOB = f"""
import json, sys, urllib.request
from pyspark.sql import SparkSession
import questdb_sf.spark as sf

addr, table = sys.argv[1:]
spark = sf.configure(SparkSession.builder).getOrCreate()
for name, options in {{
    "a": {{"addr": addr, "user": "u", "PASS": "{SECRET}a"}},
    "b": {{"connect_string": f"ws::pass={SECRET}b;addr={{addr}};user=u;"}},
    "c": {{"addr": addr, "username": "u", "password": "{SECRET}c"}},
}}.items():
    spark.conf.set(f"spark.sql.catalog.{{name}}", "{CATALOG}")
    for key, value in options.items():
        spark.conf.set(f"spark.sql.catalog.{{name}}.{{key}}", value)
    spark.sql(f"SHOW TABLES IN {{name}}").collect()
options = sf.SinkOptions(addr=addr, table=table, timestamp="ts", create_table=True)
frame = spark.range(3).selectExpr("id", "timestamp_seconds(id) AS ts")
frame.write.format(sf.FORMAT).options(**options, **{{"user": "u", "pass": "{SECRET}d"}}).mode("append").save()
context = spark.sparkContext
api = f"{{context.uiWebUrl}}/api/v1/applications/{{context.applicationId}}"
ui = urllib.request.build_opener(urllib.request.ProxyHandler({{}}))
pages = [ui.open(f"{{api}}/{{page}}").read().decode() for page in ("environment", "sql")]
print(json.dumps({{
    "package": sf.__file__,
    "rows": spark.table(f"submitted.{{table}}").count(),
    "jars": context.getConf().get("spark.jars").split(","),
    "unpacked": sf.jar_path().stat().st_size,
    "shown": [str(spark.sql("SET").collect()), *pages],
}}))
spark.stop()
"""


def archive(file):
    package = Path(questdb_sf.__file__).parent
    with zipfile.ZipFile(file, "w") as out:
        for member in (*package.rglob("*.py"), *package.rglob("*.json"), jar_path()):
            out.write(member, member.relative_to(package.parent))
        out.writestr(
            f"questdb_sf-{VERSION}.dist-info/METADATA", f"Name: questdb-sf\nVersion: {VERSION}\n"
        )
    return file


def with_jars(folder):
    return ["--jars", jar_path(), "--py-files", archive(folder / "package.zip")]


def with_packages(folder):
    """Ivy gets a repository of one file, and asks no other."""
    settings = folder / "ivy.xml"
    settings.write_text(
        '<ivysettings><settings defaultResolver="here"/><resolvers><filesystem name="here">'
        f'<artifact pattern="{jar_path().parent}/[artifact]-[revision].[ext]"/>'
        "</filesystem></resolvers></ivysettings>"
    )
    return [
        *("--packages", f"org.questdbsf:questdb-sf-bundle:{VERSION}"),
        *("--conf", f"spark.jars.ivySettings={settings}", "--conf", f"spark.jars.ivy={folder}"),
        *("--py-files", archive(folder / f"questdb_sf-{VERSION}-py3-none-any.whl")),
    ]


@pytest.mark.parametrize("flags", [with_jars, with_packages])
def test_a_job_runs_from_an_archive_and_shows_no_secret(server, table, tmp_path, flags):
    import pyspark

    home, events = Path(pyspark.__file__).parent, tmp_path / "events"
    events.mkdir()
    (tmp_path / "job.py").write_text(JOB)
    settings = {
        "spark.ui.port": 0,
        "spark.eventLog.enabled": "true",
        "spark.eventLog.compress": "false",
        "spark.eventLog.dir": events,
        "spark.scheduler.listenerbus.logSlowEvent.threshold": "0s",  # as on a busy driver
        "spark.sql.ui.explainMode": "extended",
        "spark.sql.catalog.submitted": CATALOG,
        "spark.sql.catalog.submitted.addr": server.addr,
        "spark.sql.catalog.submitted.user": "u",
        "spark.sql.catalog.submitted.pass": f"{SECRET}e",
    }
    command = [home / "bin/spark-submit", "--master", "local[1]", *flags(tmp_path)]
    command += [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]
    variables = {
        "SPARK_HOME": str(home),
        "PYSPARK_PYTHON": sys.executable,
        "SPARK_LOCAL_IP": "127.0.0.1",
    }
    done = subprocess.run(
        [*command, "job.py", server.addr, table],
        cwd=tmp_path,
        env=os.environ | variables,
        capture_output=True,
        text=True,
        timeout=PATIENCE_SECONDS,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    (seen,) = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    assert Path(seen["package"]).parents[2].suffix in (".zip", ".whl")
    assert (seen["rows"], len(seen["jars"])) == (3, 1)
    assert seen["unpacked"] == jar_path().stat().st_size
    logged = "".join(file.read_text("utf-8") for file in events.rglob("[el]*") if file.is_file())
    assert "SparkListenerJobStart" in logged
    for text in (*seen["shown"], logged, done.stderr):
        at = text.find(SECRET)
        assert at < 0, text[max(0, at - 300) : at + 20]
