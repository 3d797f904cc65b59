"""An S3 store with one bucket."""

from __future__ import annotations

import contextlib
import json
from pathlib import PurePosixPath

from pyarrow import fs

from integration.proofs.clusters import software
from integration.proofs.clusters.machine import Machine
from tests.harness.waiting import eventually

PORT, BUCKET, KEY, SECRET = 8333, "lake", "writer", "made-up-for-the-store"
ENDPOINT, REGION = f"http://127.0.0.1:{PORT}", "us-east-1"
VARIABLES = {
    "AWS_ENDPOINT_URL": ENDPOINT,
    "AWS_REGION": REGION,
    "AWS_ACCESS_KEY_ID": KEY,
    "AWS_SECRET_ACCESS_KEY": SECRET,
}


class Store:
    """Starts SeaweedFS. Paths are below the bucket."""

    def __init__(self, machine: Machine) -> None:
        keys = [{"accessKey": KEY, "secretKey": SECRET}]
        user = {"name": KEY, "credentials": keys, "actions": ["Admin", "Read", "Write", "List"]}
        process = machine.start(
            *("s3", software.seaweedfs() / "bin/weed", "server", f"-dir={machine.folder('s3')}"),
            *("-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"),
            *("-master.volumeSizeLimitMB=64", "-volume.max=30", "-s3", f"-s3.port={PORT}"),
            f"-s3.config={machine.file('s3.json', json.dumps({'identities': [user]}))}",
        )
        machine.await_port(PORT, process)
        self._files = fs.S3FileSystem(
            access_key=KEY,
            secret_key=SECRET,
            region=REGION,
            endpoint_override=ENDPOINT,
            allow_bucket_creation=True,
        )
        eventually("the store takes objects", self._is_ready)

    def _is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            self._files.create_dir(BUCKET)
            self.write("ready", b"\n")
            return True
        return False

    def write(self, path: str, content: bytes) -> None:
        """Puts an object."""
        with self._files.open_output_stream(f"{BUCKET}/{path}") as target:
            target.write(content)

    def files(self, folder: str, pattern: str) -> dict[str, bytes]:
        """The contents of a folder's objects, by name."""
        found = {}
        for one in self._files.get_file_info(
            fs.FileSelector(f"{BUCKET}/{folder}", allow_not_found=True)
        ):
            if one.is_file and PurePosixPath(one.base_name).match(pattern):
                with (
                    contextlib.suppress(FileNotFoundError),
                    self._files.open_input_file(one.path) as source,
                ):
                    found[one.base_name] = source.read()
        return found


def spark_settings() -> dict[str, object]:
    """What Spark needs to use the store."""
    s3a = {
        "endpoint": ENDPOINT,
        "endpoint.region": REGION,
        "path.style.access": "true",
        "access.key": KEY,
        "secret.key": SECRET,
        "aws.credentials.provider": "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider",
        "downgrade.syncable.exceptions": "false",  # a sync then fails
    }
    jars = f"{software.hadoop_aws()}/*"
    return {
        **{f"spark.hadoop.fs.s3a.{key}": value for key, value in s3a.items()},
        **{f"spark.{side}.extraClassPath": jars for side in ("driver", "executor")},
    }
