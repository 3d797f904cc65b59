"""Unpacks Debian's packages into a folder, from the machine's own sources and without installing them."""

from __future__ import annotations

import getpass
import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tests.harness.reports import REPOSITORY, say

HOME = REPOSITORY / "build/platforms"
"""Keeps the emulators from one run to the next."""


def native_architecture() -> str:
    return _output("dpkg", "--print-architecture").strip()


def unpack(packages: Sequence[str], architecture: str, into: Path) -> Path:
    """Unpacks packages and their dependencies, unless an earlier call has done so. Returns ``into``.

    For the machine's own architecture, installed dependencies are left out. No package's scripts run.
    """
    record = into / ".unpacked"
    present = set(record.read_text().split()) if record.exists() else set()
    wanted = {f"{package}:{architecture}" for package in packages}
    if wanted <= present:
        return into
    say(f"fetching {', '.join(packages)} for {architecture}")
    into.mkdir(parents=True, exist_ok=True)
    for archive in _download(packages, architecture):
        _output("dpkg-deb", "--extract", archive, into)
        archive.unlink()
    _redirect_links(into)
    record.write_text("\n".join(sorted(present | wanted)))
    return into


def _download(packages: Sequence[str], architecture: str) -> list[Path]:
    state = HOME / "apt" / architecture
    shutil.rmtree(state / "archives", ignore_errors=True)
    for folder in ("lists", "archives"):
        (state / folder / "partial").mkdir(parents=True, exist_ok=True)
    native = architecture == native_architecture()
    (state / "status").write_bytes(Path("/var/lib/dpkg/status").read_bytes() if native else b"")
    # The machine's hooks are cleared because they write to the machine's caches.
    (state / "apt.conf").write_text(f"""
#clear APT::Update;
#clear APT::Install;
#clear AptCli::Hooks;
#clear DPkg;
#clear Acquire::IndexTargets::deb::DEP-11;
#clear APT::Architectures;
APT::Architecture "{architecture}";
APT::Architectures {{ "{architecture}"; }};
APT::Install-Recommends "false";
APT::Sandbox::User "{getpass.getuser()}";
Acquire::Languages "none";
Dir::State "{state}";
Dir::State::status "{state}/status";
Dir::Cache "{state}";
Dir::Log "{state}";
""")
    apt = ("apt-get", "--quiet", "--yes", "--config-file", state / "apt.conf")
    _output(*apt, "update")
    _output(*apt, "install", "--download-only", "--reinstall", *packages)
    return sorted((state / "archives").glob("*.deb"))


def _redirect_links(root: Path) -> None:
    """An absolute link, such as Java's to its settings in ``/etc``, would lead to the machine's own file."""
    for link in list(root.rglob("*")):
        if link.is_symlink() and link.readlink().is_absolute():
            target = root / link.readlink().relative_to("/")
            if os.path.lexists(target):
                link.unlink()
                link.symlink_to(os.path.relpath(target, link.parent))


def _output(*command: str | Path) -> str:
    if not shutil.which(command[0]):
        raise RuntimeError(f"{command[0]} is missing: run `make platforms` on Debian")
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"{command[0]} ended with status {done.returncode}: {done.stderr}")
    return done.stdout
