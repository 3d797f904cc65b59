"""Hatchling's build hook: puts the jars, the manual and the examples into the package.

A source distribution has its jars. Any other source tree builds them afresh, unless ``QUESTDB_SF_PREBUILT`` says that
``make`` keeps those in the package up to date.
"""

from __future__ import annotations

import os
import runpy
import shutil
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

REPO = Path(__file__).resolve().parents[1]
JARS = "python/src/questdb_sf/jars"
_EXAMPLES = (".py", ".java", ".scala", ".ipynb", ".md", ".csv", ".json", ".yml", ".yaml", ".conf")


class Hook(BuildHookInterface):  # type: ignore[type-arg]
    """For the wheel, the source distribution and an editable installation."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Adds the files. Exits with one sentence if there can be no jars."""
        # Windows cannot delete a file that a virus scanner or an exiting Gradle still has open.
        self._work = tempfile.TemporaryDirectory(
            prefix="questdb-sf-build-", ignore_cleanup_errors=True
        )
        from_source = runpy.run_path(str(REPO / "tools/jars/from_source.py"))
        prebuilt = bool(os.environ.get("QUESTDB_SF_PREBUILT")) or (REPO / "PKG-INFO").is_file()
        if prebuilt:
            jars = [REPO / JARS / from_source["file_name"](name) for name in from_source["NAMES"]]
        else:
            jars = from_source["build"](Path(self._work.name))
        if version == "editable":
            if not prebuilt:
                (REPO / JARS).mkdir(exist_ok=True)
                for jar in jars:
                    shutil.copy(jar, REPO / JARS)
            return
        wheel = self.target_name == "wheel"
        included = build_data["force_include"]
        for jar in jars:
            if not jar.is_file():
                raise SystemExit(f"questdb-sf was not built: {jar} is missing.")
            included[str(jar)] = f"{'questdb_sf/jars' if wheel else JARS}/{jar.name}"
        for folder, in_wheel, kinds in (
            ("docs", "questdb_sf/manual", (".md", ".rst", ".svg")),
            ("examples", "questdb_sf/examples", _EXAMPLES),
        ):
            for file in sorted((REPO / folder).rglob("*")):
                name = file.relative_to(REPO / folder).as_posix()
                # examples/demo needs the tests' harness.
                if file.suffix in kinds and not name.startswith("demo/"):
                    included[str(file)] = f"{in_wheel if wheel else folder}/{name}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        """Deletes what the build of the jars left."""
        self._work.cleanup()
