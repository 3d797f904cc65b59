"""The fixtures remove the causes of races between tests."""

import subprocess
from pathlib import Path

import pyspark
import pytest

from questdb_sf import slots
from tests.harness.ports import free_port
from tests.harness.spark import end_writes, feed, keyed, write_stream


def test_an_everyday_test_cannot_start_a_second_spark():
    launcher = Path(pyspark.__file__).with_name("bin") / "spark-submit"
    done = subprocess.run([launcher, "--version"], capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "integration/" in done.stderr


def test_no_lane_outlives_its_test(spark, tmp_path):
    options = keyed(f"127.0.0.1:{free_port()}", tmp_path / "sf", "store", sender_id="left")
    stream = feed(tmp_path / "source", 1).stream(spark)
    write_stream(stream, tmp_path / "cp", options).processAllAvailable()
    assert slots.inspect(tmp_path / "sf/left-0").held
    end_writes(spark)
    assert not slots.inspect(tmp_path / "sf/left-0").held


@pytest.mark.scripted
def test_a_count_includes_rows_that_are_not_acknowledged_yet(spark, server, table, tmp_path):
    server.script(nack={"status": 9, "message": "not yet", "after_messages": 1, "times": 3})
    options = keyed(server.addr, tmp_path / "sf", "store", table=table, frame_rows="25")
    stream = feed(tmp_path / "source", 1).stream(spark)
    write_stream(stream, tmp_path / "cp", options).processAllAvailable()
    with pytest.raises(AssertionError, match="has 50 rows, not 25"):
        server.assert_count(table, 25)
