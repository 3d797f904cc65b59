"""Checks that a jar has this package's version. Their interface is stable only within one version."""

from __future__ import annotations

from typing import Any

from questdb_sf import UNINSTALLED, __version__

MIN_JAVA = 17


def mismatch(build_info: Any, advice: str) -> str | None:
    """Returns an error message if the loaded jar has another version, else ``None``.

    :param build_info: the Java class ``org.questdbsf.sender.BuildInfo``
    :param advice: what to do, other than to install the Python package of the jar's version
    """
    jar = build_info.loaded()
    version = str(jar.version())
    if __version__ in (version, UNINSTALLED):
        return None
    return (
        f"the Python package questdb-sf is {__version__}, but the jar is {version}, loaded from {jar.place()}: "
        f"{advice}, or pip install 'questdb-sf=={version}'; then restart Python"
    )
