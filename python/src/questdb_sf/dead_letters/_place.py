"""Turns what a user or a message of the sink gives as ``dead_letter_dir`` into a local directory."""

from __future__ import annotations

import os
import re
import shlex
from pathlib import Path
from typing import Final
from urllib.parse import unquote

from questdb_sf.slots import SlotUnreadable

REJECTED: Final = ".rejected"
_URI = re.compile(r"(?P<scheme>[A-Za-z][A-Za-z0-9+.-]+):(?=/)(?://[^/]*)?(?P<path>.*)", re.DOTALL)
_PASSWORD = re.compile(r"(://[^/:@\s]*):[^@\s]+@")


def local(directory: str | os.PathLike[str]) -> Path:
    """The directory that holds the letters. For another file system, the error names the command that fetches them."""
    given = os.fspath(directory)
    root = Path(given)
    if (uri := _URI.fullmatch(given)) and not root.exists():
        if uri["scheme"].lower() != "file":
            shown = _PASSWORD.sub(r"\1:***@", given)
            raise SlotUnreadable(f"{shown} is not a local directory; {how_to_fetch(shown)}")
        # Hadoop prints a path as it is, and other programs escape it.
        root = Path(uri["path"]) if Path(uri["path"]).exists() else Path(unquote(uri["path"]))
    return root / REJECTED if (root / REJECTED).is_dir() else root


def how_to_fetch(uri: str) -> str:
    """Advises one copy for all fetches, because its journal knows what was sent."""
    program = "hdfs dfs" if uri.lower().startswith("hdfs:") else "hadoop fs"
    files = shlex.quote(uri.rstrip("/") + "/*")
    return (
        f"fetch the letters with `mkdir -p -m 700 dead-letters && {program} -get {files} dead-letters`, "
        "and name that directory. Fetch into the same one each time, so that no letter is sent twice"
    )
