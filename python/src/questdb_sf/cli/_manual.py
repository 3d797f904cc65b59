"""The command ``questdb-sf manual``."""

from __future__ import annotations

import argparse
import difflib
import json
import re
import sys
from pathlib import Path

from questdb_sf._text.output import aligned, say
from questdb_sf.errors import ConfigError, ErrorCode

_PACKAGE = Path(__file__).resolve().parents[1]


def _folder(in_package: str, in_repository: str) -> Path:
    """An editable installation has no copy, and reads the repository's."""
    copy = _PACKAGE / in_package
    return copy if copy.is_dir() else _PACKAGE.parent.parent.parent / in_repository


def manual(options: argparse.Namespace) -> int:
    """Lists the pages, or prints one as Markdown."""
    folder = _folder("manual", "docs")
    pages = {
        file.relative_to(folder).with_suffix("").as_posix(): file
        for file in sorted(folder.rglob("*.md"), key=lambda file: (len(file.parts), file))
    }
    if options.page is None:
        _list(pages, folder / "index.rst", options.json)
        return 0
    name = _find(options.page, list(pages))
    text = pages[name].read_bytes()
    if options.json:
        print(json.dumps({"page": name, "text": text.decode("utf-8")}))
    else:
        sys.stdout.flush()
        sys.stdout.buffer.write(text)  # UTF-8, whatever the locale
        sys.stdout.flush()
    return 0


def _groups(index: Path) -> dict[str, list[str]]:
    """The caption and the pages of each toctree."""
    trees = index.read_text(encoding="utf-8").split(":caption: ")[1:]
    return {
        tree.partition("\n")[0]: re.findall(r"^ +([\w/-]+)$", tree, re.MULTILINE) for tree in trees
    }


def _list(pages: dict[str, Path], index: Path, as_json: bool) -> None:
    titles = {}
    for name, file in pages.items():
        heading = re.search(r"^# (.+)$", file.read_text(encoding="utf-8"), re.MULTILINE)
        titles[name] = heading[1] if heading else ""
    examples = _folder("examples", "examples")
    if as_json:
        print(json.dumps({"pages": titles, "examples": str(examples)}))
        return
    lines = dict(zip(titles, aligned(list(titles.items())), strict=True))
    for caption, names in _groups(index).items():
        # The page of the Python API exists only as HTML.
        print(f"{caption}:", *(lines[name] for name in names if name in lines), "", sep="\n")
    say("Print a page with: questdb-sf manual PAGE")
    say(f"Examples: {examples}")


def _find(asked: str, names: list[str]) -> str:
    """Also takes a page as a link names it, such as ``../options.md#addr``, or without its folder."""
    wanted = re.sub(r"^(\.\./|docs/)|(\.md)?(#.*)?$", "", asked.lower().replace("_", "-"))
    for name in names:
        if wanted in (name, name.rpartition("/")[2]):
            return name
    near = difflib.get_close_matches(wanted, names, 1)
    hint = f"did you mean {near[0]}?" if near else "`questdb-sf manual` lists the pages"
    raise ConfigError(ErrorCode.CONFIG_INVALID_VALUE, f"the manual has no page {asked!r}; {hint}")
