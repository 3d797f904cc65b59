"""A copy of the source tree as a clone would have it, with uncommitted changes. Needs no git."""

from __future__ import annotations

import shutil
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
JARS = "python/src/questdb_sf/jars"


def copy_sources(target: Path) -> Path:
    """Copies what the package is built from, and nothing that was built."""
    for folder in ("python", "jvm", "tools", "docs", "examples"):
        built = shutil.ignore_patterns("build", "__pycache__", "*.jar", ".*_cache")
        shutil.copytree(REPOSITORY / folder, target / folder, ignore=built)
    shutil.copytree(REPOSITORY / "gradle", target / "gradle")
    shutil.rmtree(target / JARS, ignore_errors=True)
    for file in REPOSITORY.iterdir():
        if file.is_file() and file.name != ".git":
            shutil.copy(file, target)
    return target
