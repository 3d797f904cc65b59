"""macOS and Windows, as far as hiding what they lack simulates them."""

from __future__ import annotations

import errno
import fcntl
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from questdb_sf import _platform, doctor, slot_commands, slots
from tests.harness import slotfiles

WINDOWS = """
import locale, os, subprocess, sys, tempfile
import jpype, pyarrow
sys.modules["fcntl"] = None
for name in ("geteuid", "getuid", "register_at_fork", "environb", "O_NOFOLLOW", "O_NONBLOCK", "kill"):
    delattr(os, name)
del locale.nl_langinfo
os.supports_bytes_environ = False
"""
COMMAND = "from questdb_sf.cli import main; sys.exit(main(sys.argv[1:]))"
WRITE = """
from datetime import datetime, timezone
from questdb_sf.errors import QuestDBSfError
from questdb_sf.sender import Sender
address, table, sf_dir = sys.argv[1:]
with Sender(f"ws::addr={address};") as sender:
    sender.row(table, columns={"n": 7}, at=datetime.now(timezone.utc))
try:
    Sender(f"ws::addr={address};sf_dir={sf_dir};")
except QuestDBSfError as error:
    print(error.code)
"""


def on_windows(program, *arguments, **variables):
    return subprocess.run(
        [sys.executable, "-c", WINDOWS + program, *map(str, arguments)],
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        check=False,
    )


def test_windows_runs_the_commands_that_need_no_slot(server, tmp_path):
    frame = slotfiles.message(1).hex()
    for command in (
        ["check", server.addr],
        ["manual"],
        ["dlq", "list", tmp_path],
        ["dlq", "show", tmp_path],
        ["frame", "decode", frame],
    ):
        result = on_windows(COMMAND, *command)
        assert result.returncode == 0, result.stderr


def test_windows_finds_an_outage_without_signalling_its_process(tmp_path):
    (tmp_path / "questdb-sf-1.outage").write_text("pid=4242\nwaiting=5 rows\n")
    result = on_windows(COMMAND, "doctor", "--json", TEMP=str(tmp_path))
    assert "PID 4242" in [one["about"] for one in json.loads(result.stdout)["findings"]]


def test_windows_refuses_the_commands_for_slots(tmp_path):
    slot = slotfiles.make_slot(tmp_path, (0, 2))
    for command in (["doctor", tmp_path], ["slots", "show", slot], ["slots", "quarantine", slot]):
        result = on_windows(COMMAND, *command, "--json")
        assert json.loads(result.stdout)["error"]["message"] == _platform.NO_SLOTS


def test_windows_writes_without_sf_dir(server, table, tmp_path):
    sf_dir = tmp_path / "sf"
    # In lower case, or the JDK itself would look for the sockets of Windows.
    result = on_windows(
        WRITE, server.addr, table, sf_dir, QUESTDB_SF_JVM_OPTIONS="-Dos.name=windows"
    )
    assert result.stdout.split() == ["SLOT_FILESYSTEM"], result.stderr
    assert not sf_dir.exists()
    server.await_count(table, 1)


@pytest.fixture
def without_proc(tmp_path, monkeypatch):
    monkeypatch.setattr(_platform, "_PROC", tmp_path / "no-proc")


def advises_a_drain(slot: Path) -> bool:
    return any("slots drain" in one.todo for one in doctor.examine(slot.parent).findings)


@pytest.mark.usefixtures("without_proc")
def test_macos_tells_live_slots_from_abandoned_ones(tmp_path):
    slot = slotfiles.make_slot(tmp_path, (0, 2))
    (slot / ".lock.pid").unlink(missing_ok=True)
    assert not advises_a_drain(slot), "nobody recorded a pid, so the holder is unknown"
    with slot_commands.held(slot):
        assert slots.lock_holder(slot) == (True, os.getpid())
        assert not advises_a_drain(slot)
    assert advises_a_drain(slot), "released, though the process still runs"
    (slot / ".lock.pid").write_text(f"{2**31 - 1}\n")
    assert advises_a_drain(slot), "the process has ended"


@pytest.mark.usefixtures("without_proc")
def test_an_unknown_boot_reports_missing_frames(tmp_path):
    slot = slotfiles.make_slot(tmp_path, (0, 2), acked=-1, witness=(-1, 0, 4, -1))
    assert [(gap.from_fsn, gap.to_fsn) for gap in slots.inspect(slot).missing] == [(2, 4)]


def test_macos_syncs_through_the_cache_of_the_drive(tmp_path, monkeypatch):
    errors = [errno.ENOTSUP, errno.EIO]

    def fail(descriptor, command):
        assert command == 51
        raise OSError(errors.pop(0), "failed")

    monkeypatch.setattr(fcntl, "F_FULLFSYNC", 51, raising=False)
    monkeypatch.setattr(fcntl, "fcntl", fail)
    with (tmp_path / "file").open("wb") as file:
        _platform.full_sync(file.fileno())
        with pytest.raises(OSError, match=f"Errno {errno.EIO}"):
            _platform.full_sync(file.fileno())


def test_a_slot_of_the_node_client_is_left_alone(tmp_path):
    slot = slotfiles.make_slot(tmp_path, (0, 2))
    (slot / ".lock.owner").mkdir()
    assert slots.inspect(slot).held
    assert not advises_a_drain(slot)
    with pytest.raises(slot_commands.SlotHeld):
        slot_commands.quarantine(slot)
