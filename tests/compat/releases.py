"""Where the records of the releases are."""

import shutil
from pathlib import Path

BASELINES = Path(__file__).parent / "baselines"
DATA = Path(__file__).parent / "data"
RELEASES = sorted(path.name for path in BASELINES.glob("*/"))


def copy_of(release, part, directory):
    """Copies stored data, with the modes that the product gives its files. Git keeps none."""
    copy = shutil.copytree(DATA / release / part, directory / part)
    for path in (copy, *copy.rglob("*")):
        path.chmod(0o700 if path.is_dir() else 0o600)
    return copy
