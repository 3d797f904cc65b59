"""Writes the pods' images as an archive in Docker's format, so that no registry is needed."""

from __future__ import annotations

import hashlib
import io
import json
import os
import tarfile
from collections.abc import Mapping
from pathlib import Path

from integration.proofs.clusters import software
from tests.harness.server import REPOSITORY

SANDBOX, JOB = "localhost/sandbox:1", "docker.io/library/rides:1"


def _tar(files: Mapping[str, bytes], links: Mapping[str, str]) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name in (*files, *links):
            entry = tarfile.TarInfo(name)
            entry.mode, entry.size = 0o755, len(files.get(name, b""))
            if name in links:
                entry.type, entry.linkname = tarfile.SYMTYPE, links[name]
            archive.addfile(entry, io.BytesIO(files.get(name, b"")))
    return content.getvalue()


def write(file: Path) -> Path:
    """Writes both images. They share one layer, which has the job, the jar of the wheel and a program that sleeps."""
    environment = software.user_environment()
    (jar,) = environment.glob("lib/*/site-packages/questdb_sf/jars/*bundle*.jar")
    job = (REPOSITORY / "examples/from_kafka.py", jar, Path(__file__).with_name("entrypoint.sh"))
    layer = _tar(
        {
            "sleep": (software.container_runtime() / "bin/busybox").read_bytes(),
            "etc/passwd": b"root:x:0:0::/tmp:/bin/sh\n",
            "tmp/.keep": b"",
            **{f"opt/rides/{part.name}": part.read_bytes() for part in job},
        },
        {name: f"usr/{name}" for name in ("bin", "lib", "lib64")},
    )
    variables = {
        "PATH": "/usr/bin",
        "JAVA_HOME": Path(os.environ["JAVA_HOME"]).resolve(),
        "SPARK_HOME": software.SPARK_HOME,
        "SPARK_DIST_CLASSPATH": ":".join(map(str, software.kafka_source())),
        "PYSPARK_PYTHON": environment / "bin/python",
        **{name: os.environ[name] for name in ("TZ", "LC_ALL")},
    }
    commands = {SANDBOX: ["/sleep", "1d"], JOB: ["/bin/bash", "/opt/rides/entrypoint.sh"]}
    files, manifest = {"layer.tar": layer}, []
    for number, (name, command) in enumerate(commands.items()):
        settings = {
            "os": "linux",
            "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine],
            "rootfs": {
                "type": "layers",
                "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"],
            },
            "config": {
                "Entrypoint": command,
                "WorkingDir": "/tmp",
                "Env": [f"{key}={value}" for key, value in variables.items()],
            },
        }
        files[f"{number}.json"] = json.dumps(settings).encode()
        manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": ["layer.tar"]})
    file.write_bytes(_tar(files | {"manifest.json": json.dumps(manifest).encode()}, {}))
    return file
