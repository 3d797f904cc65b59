"""Records a release: ``python -m tests.compat.record NAME [CHECKOUT]``. The checkout must be built.

Writes ``data/NAME``, what the release leaves on disk, and ``baselines/NAME``, what its manual documents, with its
programs and their results. The latter replaces the baseline of the release before. A release is recorded only once:
a record that could be made again would follow the code that it is meant to hold back.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.compat import (
    id_writer,
    later_writer,
    ledger_writer,
    marker_writer,
    offers,
    programs,
    recorded_types,
    releases,
    slot_writer,
    writer,
)
from tests.harness.server import REPOSITORY
from tests.harness.testserver import TestServer


def main(arguments=None):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="letters, digits and _, for example 0_2_0")
    parser.add_argument("checkout", nargs="?", type=Path, default=REPOSITORY)
    options = parser.parse_args(arguments)
    if not re.fullmatch(r"\w+", options.name):
        parser.error("the name becomes part of table names; use letters, digits and _")
    data = releases.DATA / options.name
    if data.exists():
        print(f"{options.name} is recorded already; a record is never replaced", file=sys.stderr)
        return 1
    with tempfile.TemporaryDirectory(prefix="record-") as scratch:
        work = Path(scratch)
        _record(options.name, options.checkout.resolve(), work)
        shutil.rmtree(releases.LAST_RELEASE)
        shutil.copytree(work / "baseline", releases.LAST_RELEASE.with_name(options.name))
        shutil.copytree(
            work / "data", data, ignore=shutil.ignore_patterns("*.crc", "*.pid", ".outage")
        )
    return 0


def _record(name, checkout, work):
    python = [checkout / ".venv/bin/python", "-B"]
    # The writers inherit the variable, so the servers that they start are the release's too.
    (server_jar,) = checkout.glob("python/src/questdb_sf/jars/*-testserver-*.jar")
    os.environ["QUESTDB_SF_TESTSERVER_JAR"] = str(server_jar)
    (work / "baseline").mkdir()
    with (work / "baseline/offers.txt").open("w", encoding="utf-8") as out:
        command = [*python, "-m", offers.__name__, checkout]
        subprocess.run(command, cwd=REPOSITORY, stdout=out, check=True)
    command = [*python, "-m", programs.__name__, checkout, work / "baseline"]
    subprocess.run(command, cwd=REPOSITORY, check=True)
    with TestServer(work / "server") as server:
        command = [*python, writer.__file__, server.addr, name, work / "data"]
        subprocess.run(command, cwd=work, check=True)
        server.assert_count(f"types_{name}", writer.BATCH_ROWS)
        recorded_types.save(server, f"types_{name}", work / "data/types/tables.json")
        command = [*python, "-m", later_writer.__name__, server.addr, name, work / "data"]
        subprocess.run(command, cwd=REPOSITORY, check=True)
    with TestServer(work / "sender") as server:
        command = [*python, "-m", slot_writer.__name__, server.addr, name, work / "slots"]
        subprocess.run(command, cwd=REPOSITORY, check=True)
        shutil.copytree(work / "slots/slot", work / "data/slot")
    for module in (ledger_writer.__name__, id_writer.__name__, marker_writer.__name__):
        command = [*python, "-m", module, work / module / "root", work / "data"]
        subprocess.run(command, cwd=REPOSITORY, check=True)
    for part in ("types", "casts"):
        shutil.rmtree(work / "data" / part / "checkpoint")
    for target in work.glob("data/**/.target"):
        target.write_text(re.sub(r"(?m)^written_on=.*", "written_on=host", target.read_text()))


if __name__ == "__main__":
    sys.exit(main())
