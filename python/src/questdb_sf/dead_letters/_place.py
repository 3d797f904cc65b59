"""Turns what a user or a message of the sink gives as ``dead_letter_dir`` into a directory or a folder of a bucket."""

from __future__ import annotations

import os
import re
import shlex
from pathlib import Path
from typing import Final
from urllib.parse import unquote

from questdb_sf import _platform
from questdb_sf.dead_letters import _objects
from questdb_sf.slots import SlotUnreadable

REJECTED: Final = ".rejected"
_URI = re.compile(r"(?P<scheme>[A-Za-z][A-Za-z0-9+.-]+):(?=/)(?://[^/]*)?(?P<path>.*)", re.DOTALL)
_PASSWORD = re.compile(r"(://[^/:@\s]*):[^@\s]+@")


def of(directory: str | os.PathLike[str]) -> Path | _objects.ObjectPath:
    """The directory that holds the letters. For another file system, the error names the command that fetches them."""
    given = os.fspath(directory)
    root = Path(given)
    if (uri := _URI.fullmatch(given)) and not root.exists():
        in_bucket = given.lower().startswith(("s3://", "s3a://"))
        shown = _PASSWORD.sub(r"\1:***@", given)
        if in_bucket and shown == given:
            return _objects.folder(given)
        if in_bucket:
            raise SlotUnreadable(
                f"{shown} has a secret key; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead, "
                f"or {how_to_fetch(shown)}"
            )
        if uri["scheme"].lower() != "file":
            raise SlotUnreadable(f"{shown} is not a local directory; {how_to_fetch(shown)}")
        # Hadoop prints a path as it is, and other programs escape it.
        path = _platform.from_uri_path(uri["path"])
        root = Path(path) if Path(path).exists() else Path(unquote(path))
    return root / REJECTED if (root / REJECTED).is_dir() else root


def how_to_fetch(uri: str) -> str:
    """Advises one copy for all fetches, because its journal knows what was sent."""
    program = "hdfs dfs" if uri.lower().startswith("hdfs:") else "hadoop fs"
    files = uri.rstrip("/") + "/*"
    if _platform.WINDOWS:
        steps = f'`mkdir dead-letters` and `{program} -get "{files}" dead-letters`'
    else:
        steps = (
            f"`mkdir -p -m 700 dead-letters && {program} -get {shlex.quote(files)} dead-letters`"
        )
    return (
        f"fetch the dead-letter records with {steps}, "
        "and name that directory. Fetch into the same one each time, so that no record is sent twice"
    )
