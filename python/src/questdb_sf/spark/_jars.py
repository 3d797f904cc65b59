"""Finds the connector's jar in Spark's settings, so that a session never gets a second one."""

from __future__ import annotations

import os
import re
import zipfile
from collections.abc import Callable
from pathlib import Path

from questdb_sf import _platform

_NAME = "questdb-sf-bundle"
ENTRY = "org/questdbsf/spark/SfPlugin.class"

Setting = Callable[[str], str]
"""The value that a session would get for a key, or an empty string."""


def is_arranged(setting: Setting) -> bool:
    """Whether a JVM that starts with these settings has the jar."""
    from pyspark.find_spark_home import _find_spark_home

    keys = ("spark.jars", "spark.jars.packages", "spark.driver.extraClassPath")
    arguments = os.environ.get("PYSPARK_SUBMIT_ARGS", "")
    places = [*map(setting, keys), *re.split(r"[\s='\"]+", arguments)]
    return any(map(_find, places)) or any(Path(_find_spark_home()).glob(f"jars/*{_NAME}*.jar"))


def for_executors(setting: Setting, submitted: str) -> str | None:
    """The driver's own jar, if the executors get it only once it is added to ``spark.jars``.

    :param submitted: ``spark.jars`` as the JVM was started with it; a builder's value replaces that
    """
    if any(_find(setting(key)) for key in ("spark.jars", "spark.executor.extraClassPath")):
        return None
    if setting("spark.jars") and (jar := _find(submitted)):
        return jar
    has_executors = not re.fullmatch(r"local(\[.*\])?", setting("spark.master"))
    return _find(setting("spark.driver.extraClassPath")) if has_executors else None


def add_to_class_path(jar: Path) -> None:
    """Spark's launcher appends this variable to the user's class path, whereas a setting would compete with it."""
    present = filter(None, os.environ.get("SPARK_DIST_CLASSPATH", "").split(os.pathsep))
    os.environ["SPARK_DIST_CLASSPATH"] = os.pathsep.join(dict.fromkeys([*present, str(jar)]))


def _find(places: str) -> str | None:
    """The entry of a list or a class path that is the jar, by its name or by its content."""
    for entry in places.split(","):
        is_uri = re.match(r"\s*[A-Za-z][\w+.-]+:/", entry)  # one letter is a drive
        for place in map(str.strip, [entry] if is_uri else entry.split(os.pathsep)):
            files = Path(place).parent.glob("*.jar") if place.endswith("*") else [place]
            for file in map(str, files):
                path = _platform.from_uri_path(re.sub("^(file|local):/*/", "/", file))
                if _NAME in Path(file).name or _has_connector(path):
                    return file
    return None


def _has_connector(file: str) -> bool:
    if not file.endswith(".jar"):
        return False
    try:
        with zipfile.ZipFile(file) as jar:
            return ENTRY in jar.namelist()
    except (OSError, zipfile.BadZipFile):
        return False
