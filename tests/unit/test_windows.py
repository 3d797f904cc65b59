"""The choices that the package makes for Windows. ``make platforms`` runs their effects there."""

import os
import zipfile

import pytest
from pyspark import SparkContext
from pyspark.sql import SparkSession

from questdb_sf import _platform, dead_letters, doctor
from questdb_sf._engine import commands
from questdb_sf._trial.server import BRIEF, LocalServer
from questdb_sf.dead_letters import _files
from questdb_sf.errors import StorageError
from questdb_sf.spark import _jars, configure, jar_path
from tests.harness.slotfiles import message


@pytest.fixture(autouse=True)
def windows(monkeypatch):
    monkeypatch.setattr(_platform, "WINDOWS", True)
    monkeypatch.setattr(SparkContext, "_gateway", None)
    monkeypatch.setenv("SPARK_DIST_CLASSPATH", "own.jar")
    for name in ("HADOOP_HOME", "PYSPARK_SUBMIT_ARGS", "MASTER"):
        monkeypatch.delenv(name, raising=False)


def install_winutils(home, monkeypatch):
    (home / "bin").mkdir()
    for name in ("winutils.exe", "hadoop.dll"):
        (home / "bin" / name).touch()
    monkeypatch.setenv("HADOOP_HOME", str(home))


@pytest.mark.parametrize("master", [{}, {"spark.master": "local[2]"}])
def test_a_local_spark_gets_the_jar_beside_the_users_class_path(master):
    own = {"spark.jars": "a.jar", "spark.driver.extraClassPath": "b.jar", **master}
    builder = configure(configure(SparkSession.Builder().config(map=own)))
    assert own.items() <= builder._options.items()
    assert os.environ["SPARK_DIST_CLASSPATH"].split(os.pathsep) == ["own.jar", str(jar_path())]


@pytest.mark.parametrize("case", ["cluster", "submitted", "winutils", "linux"])
def test_spark_jars_is_used_wherever_it_works(case, tmp_path, monkeypatch):
    builder = SparkSession.Builder()
    if case == "cluster":
        builder.master("yarn")
    elif case == "submitted":
        monkeypatch.setenv("PYSPARK_SUBMIT_ARGS", "--master yarn pyspark-shell")
    elif case == "winutils":
        install_winutils(tmp_path, monkeypatch)
    else:
        monkeypatch.setattr(_platform, "WINDOWS", False)
    assert configure(builder)._options["spark.jars"] == str(jar_path())
    assert os.environ["SPARK_DIST_CLASSPATH"] == "own.jar"


def test_doctor_names_hadoops_files_until_its_advice_is_followed(tmp_path, monkeypatch):
    def finding():
        return next(one for one in doctor.environment() if one.about == "winutils.exe")

    assert finding().level == doctor.WARNING
    install_winutils(tmp_path, monkeypatch)
    assert finding().what.startswith("cannot find hadoop.dll.")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=os.pathsep)
    assert finding().level == doctor.OK


def test_a_drive_is_no_scheme_and_has_no_slash_before_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(os, "pathsep", ";")
    folder = tmp_path / "C:/a b"
    folder.mkdir(parents=True)
    (folder / "frame.qwp").write_bytes(message(1))
    for place in ("C:/a b", "file:/C:/a b", "file:///C:/a%20b"):
        assert len(dead_letters.find(place)) == 1
    with zipfile.ZipFile(folder / "job.jar", "w") as jar:
        jar.writestr(_jars.ENTRY, "")
    assert _jars._find("C:/a b/job.jar;C:/other.jar") == "C:/a b/job.jar"
    assert _jars._find("file:///C:/a b/job.jar")


def test_frames_are_replayed_without_a_slot_and_by_one_process(server, tmp_path, monkeypatch):
    # In lower case, or the JDK itself would look for the sockets of Windows.
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", "-Dos.name=windows")
    server.sql("CREATE TABLE t (n LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    (tmp_path / "frame.qwp").write_bytes(message(7))
    target = f"ws::addr={server.addr};sf_dir={tmp_path};sf_durability=periodic;"
    with _files.exclusive(tmp_path), pytest.raises(StorageError):
        dead_letters.replay(tmp_path, target)
    assert [one.sent for one in dead_letters.replay(tmp_path, target)] == [1]
    server.assert_rows("t", "n", [[7]])


def test_a_tables_name_does_not_pass_through_the_code_page(server, monkeypatch):
    monkeypatch.setattr(commands.locales, "VARIABLES", {"LC_ALL": "C"})
    server.sql("CREATE TABLE '東京' (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    assert "東京" in commands.check(f"ws::addr={server.addr};", "東京")["tables"]


def test_the_trial_server_stops_without_a_signal(tmp_path):
    server = LocalServer(tmp_path, 0, java_options=BRIEF)
    server.start()
    process = server._process
    server.stop()
    assert process.returncode == 0
