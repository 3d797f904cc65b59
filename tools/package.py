"""Copies the jars into the Python package, builds the wheel and sdist, and prints the artifact paths as JSON.

With ``--jars`` it only copies the jars.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from jars.from_source import NAMES, REPO, gradle_jar


def copy_jars() -> None:
    """Updates the package's jars. Leaves unchanged jars alone and deletes unknown ones."""
    target = REPO / "python/src/questdb_sf/jars"
    target.mkdir(parents=True, exist_ok=True)
    wanted = {jar.name: jar for jar in map(gradle_jar, NAMES)}
    for old in target.glob("*.jar"):
        if old.name not in wanted:
            old.unlink()
    for name, source in wanted.items():
        copy = target / name
        if not copy.is_file() or copy.read_bytes() != source.read_bytes():
            # Copy, then rename: a running Spark may have the old jar open.
            shutil.copyfile(source, copy.with_suffix(".part"))
            copy.with_suffix(".part").replace(copy)


def make_wheel() -> Path:
    """Builds the wheel and sdist offline into build/dist. Returns the wheel's path."""
    dist = REPO / "build/dist"
    shutil.rmtree(dist, ignore_errors=True)
    made = subprocess.run(
        [sys.executable, "-m", "build", "--no-isolation", "-o", str(dist), str(REPO)],
        env={**os.environ, "QUESTDB_SF_PREBUILT": "1"},
        check=False,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    if made.returncode:
        raise SystemExit(f"the wheel was not built:\n{made.stdout}")
    return next(dist.glob("*.whl"))


def main() -> None:
    """Builds the package and prints the JSON line."""
    copy_jars()
    if "--jars" in sys.argv:
        return
    places = {
        "bundle": gradle_jar("bundle"),
        "standalone": gradle_jar("standalone"),
        "wheel": make_wheel(),
        "testserver": gradle_jar("testserver"),
    }
    if (REPO / "build/m2").is_dir():  # only Gradle writes it
        places["m2"] = REPO / "build/m2"
    for name, path in places.items():
        if not path.exists():
            raise SystemExit(f"{name} was not built: {path} is missing")
    print(json.dumps({name: str(path.relative_to(REPO)) for name, path in places.items()}))


if __name__ == "__main__":
    main()
