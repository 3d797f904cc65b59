"""The examples store their input exactly or refuse it, and the recipes of the job's page work."""

import os
import re
import shutil

import pytest

from questdb_sf.errors import DeliveryError, QuestDBSfError
from questdb_sf.spark import check_files
from tests.harness.healthy import healthy
from tests.harness.server import REPOSITORY
from tests.harness.spark import time_zone
from tests.harness.whole_job import Job, ride

pytestmark = pytest.mark.spark

HEADER = b"Time,Pair,Price (USD)\n"
AT = b"2026-01-05T09:30:00Z"


@pytest.fixture
def load(spark, server, monkeypatch):
    """Runs an example with other statements before one of its lines."""
    monkeypatch.setenv("QUESTDB_ADDR", server.addr)

    def run(name, before, statements):
        script = (REPOSITORY / "examples" / name).read_text(encoding="utf-8")
        assert script.count(before) == 1
        with healthy(spark, script):
            exec(script.replace(before, f"{statements}\n{before}"), {})

    return run


def test_a_spreadsheets_csv_is_stored_exactly(load, spark, server):
    text = '\ufeffPair,Price (USD),Time,Code\r\n"Zü ""A"",\n\r\n2\\",17.25,2026-01-05 09:30,007\r\n'
    with time_zone(spark, "Asia/Kolkata"):
        load("load_csv.py", "spark = ", f"file.write_bytes({text.encode()})")
    row = ['Zü "A",\n\r\n2\\', 17.25, "2026-01-05T04:00:00.000000Z", "007"]
    server.assert_rows("csv_trades", 'Pair, Price_USD, "Time", Code', [row])


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        (AT + b",b,2,615.54", "2,615.54"),
        (AT + b',"b" c,2', "stray.*line 3"),
        (AT + b",b,2\r", "line ends"),
        (AT + b",Z\xfcrich,2", "encoding"),
        (AT + b',"""\0",2', "zero byte|NUL"),
        (AT + b',b,"2', "unclosed quote"),
        (b"09:30,b,2", "a cell is wrong.*09:30"),
        (AT + b",a,2", "equal keys"),
    ],
)
def test_a_bad_csv_stores_nothing(load, server, line, cause):
    content = HEADER + AT + b",a,1\n" + line + b"\n"
    with pytest.raises(Exception, match=cause):
        load("load_csv.py", "spark = ", f"file.write_bytes({content})")
    assert server.sql("SELECT * FROM tables() WHERE table_name = 'csv_trades'") == []


def test_parquet_files_in_a_subfolder_are_not_skipped(load):
    with pytest.raises(ValueError, match="skip 3 rows"):
        load("load_parquet.py", "sales = ", "spark.range(3).write.parquet(f'{folder}/late')")


def put(file, *lines, modified=1_767_225_600):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("\n".join(lines))
    os.utime(file, (modified, modified))


def test_the_whole_job_misses_no_file_and_takes_a_field_and_an_aggregate(spark, server, tmp_path):
    folder = tmp_path / "incoming"
    job = Job(spark, server, tmp_path, "--files", str(folder))
    put(folder / "today", ride(1, 3), ride(60, 5))
    job.run()

    job.edit("fare DOUBLE", "fare DOUBLE, tip DOUBLE")
    put(folder / "old", ride(61, 6, tip=1), modified=1)
    (folder / "done").mkdir()
    (folder / "today").rename(folder / "done/today")
    put(folder / "late/new", ride(63, 8))
    put(folder / "today", ride(62, 7), modified=2)
    with pytest.raises(DeliveryError, match=r"incoming/today \(1 in all.*: \S+late/new \(1 in all"):
        job.run()
    job.assert_tables([3, 5, 6], [[3, 3, 1], [5, 6, 2]])
    assert server.sql("SELECT tip FROM rides") == [[None], [None], [1]]
    (folder / "today").rename(folder / "renamed")
    (folder / "late/new").rename(folder / "new")

    # The source no longer has the first bar's message, nor one of the second's.
    job.add_total()
    shutil.rmtree(job.state / "checkpoints/ride_bars")
    job.run()
    job.complete_bars()
    job.assert_tables([3, 5, 6, 7, 8], [[3, 3, 1], [5, 8, 4]])
    assert server.sql("SELECT total FROM ride_bars") == [[3], [26]]


def test_the_whole_job_reports_rides_behind_its_watermark(spark, server, tmp_path, caplog, request):
    retention = "spark.sql.streaming.numRecentProgressUpdates"
    spark.conf.set(retention, 1)  # as in a long run, recentProgress forgets the late micro-batch
    request.addfinalizer(lambda: spark.conf.unset(retention))
    folder, day = tmp_path / "incoming", 86_400
    job = Job(spark, server, tmp_path, "--files", str(folder))
    put(folder / "first", ride(0, 1), ride(2 * day, 5))
    job.run()

    # Spark counts the two rides of one minute once.
    put(folder / "late", ride(1, 2), ride(2, 3), ride(60, 4), ride(3 * day, 6))
    report = "watermark dropped late rides from 'ride_bars': at least 2.*manual views"
    with pytest.raises(SystemExit, match=report):
        job.run()
    assert len(re.findall(report, caplog.text)) == 1
    fares, recent = [1, 2, 3, 4, 5, 6], [[5, 5, 1], [6, 6, 1]]
    job.assert_tables(fares, [[1, 1, 1], *recent])
    job.complete_bars()
    job.assert_tables(fares, [[1, 3, 3], [4, 4, 1], *recent])


def read_all(reader, path, checkpoint):
    writer = reader.text(str(path)).writeStream.format("noop").trigger(availableNow=True)
    writer.start(checkpointLocation=str(checkpoint)).awaitTermination()


def test_a_file_beside_the_folders_of_a_column_is_named(spark, tmp_path):
    folder, checkpoint = tmp_path / "in", tmp_path / "checkpoint"
    put(folder / "site=oslo/read", "line")
    put(folder / "stray", "line")
    read_all(spark.readStream, folder, checkpoint)
    put(folder / "site=rome/waiting", "line")
    with pytest.raises(DeliveryError, match=r"beside folders.*in/stray \(1 in all"):
        check_files(spark, folder, checkpoint)
    (folder / "stray").rename(folder / "site=oslo/stray")
    check_files(spark, folder, checkpoint)


def test_only_unread_input_in_subfolders_is_named(spark, tmp_path):
    checkpoint = tmp_path / "state/checkpoint"
    for name in ("a", "sub/a", "sub/.unfinished", "_archive/b", "state/letters/c"):
        put(tmp_path / name, "line")
    put(tmp_path / "sub/empty")
    read_all(spark.readStream, tmp_path, checkpoint)
    with pytest.raises(DeliveryError, match=r"subfolders.*sub/a \(1 in all"):
        check_files(spark, tmp_path, checkpoint)
    check_files(spark, tmp_path, checkpoint, recursive=True)
    check_files(spark, tmp_path / "su*", checkpoint)


def test_changed_files_are_found_in_a_compacted_log(spark, tmp_path):
    folder, checkpoint = tmp_path / "in", tmp_path / "checkpoint"
    with pytest.raises(QuestDBSfError, match="DISK_FAILED"):
        check_files(spark, folder, checkpoint)
    files = [folder / name for name in ("a +ü%20[0]", "gone/b", "c")]
    for number, file in enumerate(files):
        put(file, "line", modified=1 + number)
    session = spark.newSession()
    session.conf.set("spark.sql.streaming.fileSource.log.compactInterval", 2)
    reader = session.readStream.options(maxFilesPerTrigger=1, recursiveFileLookup=True)
    read_all(reader, folder, checkpoint)
    shutil.rmtree(folder / "gone")
    check_files(spark, folder, checkpoint, recursive=True)
    for file in files[::2]:
        put(file, "other line")
    with pytest.raises(DeliveryError, match="2 in all"):
        check_files(spark, folder, checkpoint, recursive=True)
