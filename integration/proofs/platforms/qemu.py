"""Java and Python for 64-bit ARM, which QEMU runs as ordinary processes of this machine."""

from __future__ import annotations

import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from importlib.metadata import version
from pathlib import Path

import questdb_sf
from integration.proofs.platforms import debian

WHEELS = ("google-crc32c", "jpype1", "numpy", "packaging", "pyarrow")
CPU = "cortex-a72"
"""Has no pointer authentication and no SVE, which are slow to emulate."""
JAVA_OPTIONS = (
    *("-XX:TieredStopAtLevel=1", "-XX:-Inline", "-XX:+UseSerialGC", "-XX:MetaspaceSize=512m"),
    *("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-XX:-UsePerfData"),
    # By default Java starts children through a helper, which is an ARM program that the kernel cannot run.
    "-Djdk.lang.Process.launchMechanism=VFORK",
)


@dataclass(frozen=True)
class Runtime:
    """A Python, and the variables that select a Java. The defaults are this machine's."""

    python: Path = Path(sys.executable)
    environment: dict[str, str] = field(default_factory=dict)


def arm_runtime(work: Path) -> Runtime:
    """Fetches what is missing, and writes the scripts that start each program under QEMU into ``work``."""
    emulator = debian.unpack(
        ["qemu-user-static"], debian.native_architecture(), debian.HOME / "qemu"
    )
    root = debian.unpack(["default-jre-headless", "python3"], "arm64", debian.HOME / "arm64")
    qemu = (emulator / "usr/bin/qemu-aarch64-static", "-cpu", CPU, "-L", root)
    java, python = root / "usr/lib/jvm/default-java", (root / "usr/bin/python3").resolve()
    if not (root / "lib").exists():  # Since Debian 13, only an installed system has this link.
        (root / "lib").symlink_to("usr/lib")

    home = work / "runtime"
    for folder in ("bin", "lib/server", "package"):
        (home / folder).mkdir(parents=True)
    (home / "lib/server/libjvm.so").symlink_to(java / "lib/server/libjvm.so")
    (home / "package/questdb_sf").symlink_to(Path(questdb_sf.__file__).parent)
    packages = f"PYTHONPATH={home / 'package'}:{_wheels(python.name.removeprefix('python'))}"
    _script(home / "bin/java", *qemu, java / "bin/java")
    _script(home / "bin/python", *qemu, "-E", packages, python, "-s")
    options = dict.fromkeys(("JDK_JAVA_OPTIONS", "QUESTDB_SF_JVM_OPTIONS"), " ".join(JAVA_OPTIONS))
    caches = {"XDG_CACHE_HOME": str(home / "cache")}
    return Runtime(home / "bin/python", {"JAVA_HOME": str(home), **options, **caches})


def _wheels(python_version: str) -> Path:
    """Installs ARM's builds of the versions that this Python has."""
    folder = debian.HOME / "arm64-wheels"
    pins, record = [f"{name}=={version(name)}" for name in WHEELS], folder / ".installed"
    if not record.exists() or record.read_text().split() != [python_version, *pins]:
        shutil.rmtree(folder, ignore_errors=True)
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--no-cache-dir", "--no-deps"]
        pip += ["--platform=manylinux_2_28_aarch64", "--platform=manylinux2014_aarch64"]
        pip += [f"--python-version={python_version}", "--only-binary=:all:", f"--target={folder}"]
        subprocess.run([*pip, *pins], check=True)
        record.write_text("\n".join([python_version, *pins]))
    return folder


def _script(file: Path, *command: str | Path) -> None:
    file.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
    file.chmod(0o755)
