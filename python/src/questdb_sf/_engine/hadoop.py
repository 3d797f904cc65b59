"""Finds the native files that Hadoop, and so Spark, needs for local files on Windows. PySpark brings neither."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from questdb_sf import _platform

WINUTILS: Final = "winutils.exe"
LIBRARY: Final = "hadoop.dll"


def missing() -> list[str]:
    """The files that are not where Hadoop looks for them. Other systems need none."""
    if not _platform.WINDOWS:
        return []
    home = os.environ.get("HADOOP_HOME")
    places = {WINUTILS: [f"{home}/bin"] if home else [], LIBRARY: os.get_exec_path()}
    return [
        name
        for name, folders in places.items()
        if not any(os.access(Path(folder, name), os.F_OK) for folder in folders)
    ]
