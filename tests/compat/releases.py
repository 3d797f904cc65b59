"""Where the records of the releases are."""

import shutil
from pathlib import Path

DATA = Path(__file__).parent / "data"
RELEASES = sorted(path.name for path in DATA.glob("*/") if path.name != "format_2")
"""The folder ``format_2`` has only a slot, and belongs to no release."""
(LAST_RELEASE,) = (Path(__file__).parent / "baselines").glob("*/")
"""The folder with what the last release's manual documents, its programs and their results."""


def copy_of(release, part, directory):
    """Copies stored data, with the modes that the product gives its files. Git keeps none."""
    copy = shutil.copytree(DATA / release / part, directory / part)
    for path in (copy, *copy.rglob("*")):
        path.chmod(0o700 if path.is_dir() else 0o600)
    return copy
