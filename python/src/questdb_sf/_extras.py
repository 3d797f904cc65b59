"""Finds out which extras work in the installed Spark, by trying them in a local application."""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
from typing import Any

from questdb_sf._engine import commands
from questdb_sf.doctor import OK, WARNING, Finding
from questdb_sf.errors import SetupError

_ABOUT = "extras in Spark"
_PROGRAM = "org.questdbsf.spark.command.HookProbe"
_TIMEOUT_SECONDS = 90
_OPENED = ("java.lang", "java.lang.invoke", "java.net", "java.nio", "java.util", "sun.nio.ch")
_SEE_LOG = "look for 'The hook' in the log of a job's driver"


def findings() -> list[Finding]:
    """Takes some seconds. Returns nothing without Java, Spark or the jar, which other checks report."""
    try:
        report = _probe()
    except SetupError:
        return []
    except subprocess.TimeoutExpired:
        return [_untried(f"a local Spark did not finish in {_TIMEOUT_SECONDS} seconds")]
    except subprocess.CalledProcessError as error:
        lines = [
            line for line in error.stderr.splitlines() if line.startswith(("Exception", "Error"))
        ]
        return [
            _untried(f"a local Spark failed: {lines[0] if lines else f'status {error.returncode}'}")
        ]
    except (OSError, ValueError) as error:
        return [_untried(str(error))]
    found = [
        Finding(OK, _ABOUT, f"these work in {report['spark']}: {', '.join(report['working'])}")
    ]
    found += [Finding(WARNING, f"extra '{name}'", why) for name, why in report["failed"].items()]
    if "stream_error" in report:
        what = f"those of streams were not tried: {report['stream_error'].splitlines()[0]}"
        found.append(Finding(WARNING, _ABOUT, what, _SEE_LOG))
    return found


def _untried(why: str) -> Finding:
    return Finding(WARNING, _ABOUT, f"were not tried: {why}", _SEE_LOG)


def _probe() -> dict[str, Any]:
    """Avoids spark-submit, whose defaults may name a cluster, a metastore or an event log."""
    from questdb_sf.spark import jar_path

    classes = os.pathsep.join(
        str(one.absolute()) for one in (jar_path(), commands.spark_jars() / "*")
    )
    with tempfile.TemporaryDirectory(prefix="questdb-sf-", ignore_cleanup_errors=True) as folder:
        result = subprocess.run(
            [
                *commands.java_command(),
                "-XX:TieredStopAtLevel=1",
                *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in _OPENED),
                f"-Djava.io.tmpdir={folder}",
                *("-cp", classes, _PROGRAM, folder),
            ],
            cwd=folder,
            env={
                **os.environ,
                "SPARK_LOCAL_IP": "127.0.0.1",
                "SPARK_LOCAL_HOSTNAME": "localhost",
                "SPARK_LOCAL_DIRS": folder,
            },
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=_TIMEOUT_SECONDS,
            check=True,
        )
    # A vendor's Spark may log to the same stream.
    return dict(
        json.loads(
            "".join(line for line in result.stdout.splitlines() if line.startswith('{"spark":'))
        )
    )
