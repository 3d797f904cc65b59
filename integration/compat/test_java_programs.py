"""A Java program for each release compiles against today's jar, and writes the same rows."""

import os
import subprocess
from pathlib import Path

import pyspark
import pytest

from questdb_sf.spark import jar_path

PROGRAMS = sorted(Path(__file__).parent.glob("java/*/Program.java"))
SPARK_HOME = Path(pyspark.__file__).parent
SENDER_AND_SINK = [
    "refused=true",
    "rows=3",
    "state=OK",
    "sized=true",
    "event=VALUE_INVALID numbers",
    "dropped=0",
]
RESULTS = {
    "82070a7": SENDER_AND_SINK,
    "fb678d5": SENDER_AND_SINK,
    "3535b3ed": [
        "rows=3",
        "dropped=0",
        "sum=3",
        "type=SYMBOL",
        "found=[v2,2.5]",
        "query=[20]",
        "missing=true",
    ],
    "cfa512c2": [
        "rows=3",
        "waited=0",
        "type=date",
        "day=[2024-03-12]",
        "groups=[[v1,10], [v2,20]]",
    ],
}


def run(*command, directory):
    environment = {**os.environ, "SPARK_HOME": str(SPARK_HOME), "SPARK_LOCAL_IP": "127.0.0.1"}
    done = subprocess.run(
        command,
        cwd=directory,
        env=environment,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.parent.name)
def test_the_program_compiles_and_writes_its_rows(program, server, tmp_path):
    libraries = f"{jar_path()}:{SPARK_HOME}/jars/*"
    javac = ("javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none")
    run(*javac, "-cp", libraries, "-d", "classes", program, directory=tmp_path)
    run("jar", "cf", "program.jar", "-C", "classes", ".", directory=tmp_path)
    printed = run(
        *(SPARK_HOME / "bin/spark-submit", "--master", "local[1]", "--jars", jar_path()),
        *("--conf", "spark.ui.enabled=false", "--class", "Program", "program.jar"),
        *(server.addr, tmp_path / "sf"),
        directory=tmp_path,
    )
    assert printed.splitlines() == RESULTS[program.parent.name]
    quotes = [[i, f"v{i}", 10 * i, i + 0.5] for i in range(3)]
    server.assert_rows("quotes", "timestamp::long, venue, size, price", quotes)
    server.assert_rows("numbers", "ts::long, n", [[i * 1_000_000, i] for i in range(3)])
