"""A local application that stops during an outage lets go of its slots, and still delivers while its JVM lives."""

import subprocess
import sys

from questdb_sf.slots import lock_holder
from tests.harness.relay import Relay
from tests.harness.server import REPOSITORY

PROGRAM = """
import sys
from pathlib import Path
from tests.harness.spark import fast_settings, keyed, session

work = Path(sys.argv[2])
spark = session("stops", work, settings=fast_settings())
options = keyed(sys.argv[1], work / "sf", "store", sender_id="left", drain_on_stop_millis="0")
rows = spark.sql("SELECT timestamp_seconds(1) ts, 1 id")
rows.write.format("questdb-sf").mode("append").options(**options).save()
spark.stop()
print("stopped", flush=True)
sys.stdin.read()
"""


def test_slots_are_released_and_adopted_again(server, tmp_path):
    with Relay(server) as relay:
        command = [sys.executable, "-c", PROGRAM, relay.addr, str(tmp_path)]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, cwd=REPOSITORY, text=True, **pipes) as program:
            assert program.stdout.readline() == "stopped\n"
            assert not lock_holder(tmp_path / "sf/left-0")[0]
            relay.open()
            server.await_count("t", 1)
