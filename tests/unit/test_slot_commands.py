"""What the slot commands and ``doctor`` say of slots that are damaged, unreadable or another user's."""

from __future__ import annotations

import errno
import io
import json
import os
import struct
import tempfile
from pathlib import Path

import google_crc32c
import pytest

from questdb_sf import doctor, slot_commands, slots
from tests.harness.slotfiles import damage, locked, make_slot
from tests.unit.slot_tools import (
    answer,
    findings,
    numbers,
    readable,
    run,
)

NOBODY = 65534


def test_the_commands(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    slot = make_slot(tmp_path, (0, 4))
    (slot / ".failed").write_text("frame 2 was refused\n")
    damage(slot, 0, 2)
    assert run("slots", "show", slot) == 1
    saved = tmp_path / "saved.jsonl"
    assert run("slots", "extract", slot, saved) == 1
    assert saved.stat().st_mode & 0o777 == 0o600
    rows = [json.loads(line) for line in saved.read_text().splitlines()]
    assert [r["tables"][0]["data"][0]["n"] for r in rows] == [0, 1, 3]
    assert rows[-1]["fsn"] is None
    assert run("slots", "extract", slot, saved) == 2, "a file that is there is not overwritten"
    assert run("slots", "repair", slot) == 1
    assert "--yes" in capsys.readouterr().err
    assert run("slots", "repair", "--yes", slot) == 0
    assert run("slots", "show", slot) == 1
    assert run("slots", "clear-failed", slot) == 0
    assert run("slots", "show", slot) == 0
    assert not (slot / ".failed").exists()
    assert run("slots", "quarantine", slot) == 0
    assert readable(tmp_path / "app-0.unreplayable-1") == [0, 1]
    assert run("slots", "quarantine", slot) == 2


def test_doctor_names_each_trouble_and_what_to_do(tmp_path: Path) -> None:
    for name in ("refused", "failed", "stranded", "drained"):
        make_slot(tmp_path, (0, 3)).rename(tmp_path / name)
    damage(tmp_path / "refused", 0, 1)
    (tmp_path / "failed/.failed").write_text("too large\n")
    for file in (tmp_path / "stranded").glob("*.sfa"):
        os.utime(file, (0, 0))
    next((tmp_path / "drained").glob("*.sfa")).unlink()
    found = {f.about: f for f in doctor.examine(tmp_path).findings}
    assert found["refused"].level == doctor.ACTION
    assert "slots repair" in found["refused"].todo
    assert "too large" in found["failed"].what
    assert "clear-failed" in found["failed"].todo
    assert "--any-target" in found["stranded"].todo
    assert found["drained"].level == doctor.OK
    assert run("doctor", tmp_path) == 1
    assert run("doctor", tmp_path / "nothing") == 2


@pytest.mark.parametrize("name", ["sf-0000000000000001.sfa", ".ack-watermark", ".witness", ".lock"])
def test_what_is_no_file_is_named_and_hides_nothing(
    tmp_path: Path, name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    odd = make_slot(tmp_path, (0, 3)).rename(tmp_path / "odd")
    (odd / name).unlink(missing_ok=True)
    os.mkfifo(odd / name)
    make_slot(tmp_path, (0, 3))
    os.mkfifo(tmp_path / "app-0/.target")
    verdicts = {r.slot: r.verdict for r in slots.list_slots(tmp_path)}
    assert verdicts == {"app-0": slots.BLOCKED, "odd": slots.UNREADABLE}
    assert run("slots", "list", tmp_path) == 2
    assert run("slots", "repair", "--yes", odd) == 2
    assert run("doctor", tmp_path) == 1
    assert name in capsys.readouterr().out


def test_a_directory_that_may_not_be_read_hides_no_slot() -> None:
    with tempfile.TemporaryDirectory(dir="/tmp") as place:
        make_slot(Path(place), (0, 3))
        closed = Path(place, "backup")
        closed.mkdir(mode=0o000)
        root = os.geteuid() == 0
        if root:  # root can read any file, so switch to the user nobody
            Path(place).chmod(0o755)
            os.chown(Path(place, "app-0"), NOBODY, -1)
            for file in Path(place, "app-0").iterdir():
                os.chown(file, NOBODY, -1)
            os.seteuid(NOBODY)
        try:
            verdicts = {r.slot: r.verdict for r in slots.list_slots(place)}
            found = {f.about: f for f in doctor.examine(place).findings}
        finally:
            if root:
                os.seteuid(0)
            closed.chmod(0o700)
    assert verdicts == {"app-0": slots.CLEAN, "backup": slots.UNREADABLE}
    assert os.strerror(errno.EACCES) in found["backup"].what


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")
@pytest.mark.parametrize(
    "name", ["sf-0000000000000000.sfa", ".ack-watermark", ".witness", ".lock", ".lock.pid"]
)
def test_a_file_of_another_user_is_not_opened(tmp_path: Path, name: str) -> None:
    slot = make_slot(tmp_path, (0, 3), acked=0, witness=(0, 0, 2, 2))
    (slot / ".lock.pid").write_text("1\n")
    os.chown(slot / name, NOBODY, -1)
    report = slots.inspect(slot)
    assert report.verdict == slots.UNREADABLE
    assert name in str(report.reason) and NOBODY in numbers(report.reason)
    with pytest.raises(OSError, match=str(NOBODY)):
        slot_commands.repair(slot)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")
def test_root_reads_another_users_slot_and_changes_nothing(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3), acked=0)
    for path in (slot, *slot.iterdir()):
        os.chown(path, NOBODY, -1)
    before = sorted(tmp_path.rglob("*"))
    assert doctor.examine(tmp_path).unacked_frames == 2
    for change in (slot_commands.repair, slot_commands.quarantine, slot_commands.clear_failed):
        with pytest.raises(OSError, match=str(NOBODY)):
            change(slot)
    assert sorted(tmp_path.rglob("*")) == before


def test_a_wrong_directory_or_an_unreadable_slot_is_no_all_clear(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    slot = make_slot(tmp_path / "sf", (0, 3))
    for wrong in (tmp_path, slot):
        for command in (["doctor"], ["slots", "list"]):
            run(*command, wrong)
            assert f"{slot.parent}?" in "".join(capsys.readouterr())
    os.mkfifo(slot / f"sf-{9:016x}.sfa")
    assert run("doctor", slot.parent) == 1
    assert numbers(capsys.readouterr().out.splitlines()[0])[-4:] == [1, 0, 0, 1], (
        "slots, rows, frames, unreadable"
    )


@pytest.mark.parametrize("quarantined", [False, True])
def test_a_refused_slot_is_not_called_empty(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], quarantined: bool
) -> None:
    slot = make_slot(tmp_path, (0, 3), (3, 2))
    with (slot / f"sf-{0:016x}.sfa").open("r+b") as file:
        file.write(b"junk")
    if quarantined:
        slot.rename(f"{slot}.unreplayable-0")
    run("slots", "list", tmp_path)
    assert capsys.readouterr().out.splitlines()[-1].split()[2:4] == [slots.REFUSED, "?"]
    _, said = answer(capsys, "doctor", tmp_path)
    assert said["unreadable_slots"] == 1
    (finding,) = [f for f in said["findings"] if f["about"].startswith("app-0")]
    assert finding["level"] == (doctor.WARNING if quarantined else doctor.ACTION)


def test_doctor_survives_a_damaged_outage_note(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    slot = make_slot(tmp_path, (0, 3))
    (slot / ".outage").write_text("host=qdb:9000\nsince=2026-1\nwaiting_since=x\n")
    with locked(slot):
        assert run("doctor", tmp_path) == 1
    assert "qdb:9000" in capsys.readouterr().out


def test_slots_that_this_version_does_not_send_are_not_called_sound(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    slot = make_slot(tmp_path, (0, 3))
    file = slot / f"sf-{0:016x}.sfa"
    file.write_bytes(b"SF01\x01\x03" + file.read_bytes()[6:])
    newer = str(slots.inspect(slot).newer)
    assert "0x03" in newer
    assert run("slots", "verify", tmp_path) == 1
    assert newer in capsys.readouterr().out
    status, said = answer(capsys, "slots", "repair", "--yes", slot)
    assert (status, said["error"]["code"]) == (1, "SLOT_NOT_REPAIRABLE")
    (finding,) = findings(tmp_path)
    assert finding.level == doctor.ACTION
    assert "slots drain" not in finding.todo


def test_extract_reads_frames_whose_columns_bring_their_symbols(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 1))
    payload = bytes.fromhex(
        "51575031010001003800000001740203017309017805000a0002026262027a30"
        "000100000000000000000001000000000000000000401e18240a060001401e18240a0600"
    )
    covered = struct.pack("<I", len(payload)) + payload
    head = struct.pack("<4sBBHqq", b"SF01", 1, 0, 0, 0, 0)
    body = head + struct.pack("<I", google_crc32c.value(covered)) + covered
    (slot / f"sf-{0:016x}.sfa").write_bytes(body.ljust(4096, b"\0"))
    out = io.StringIO()
    assert slot_commands.extract(slot, out) == (1, 2)
    rows = json.loads(out.getvalue())["tables"][0]["data"]
    assert [(row["s"], row["x"]) for row in rows] == [("bb", 0), ("z0", 1)]


def test_doctor_says_when_a_directory_is_no_sf_dir(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    tmp_path.chmod(0o777)
    (tmp_path / "something").mkdir()
    assert run("doctor", tmp_path) == 2
    assert ".questdb-sf" in capsys.readouterr().err
    make_slot(tmp_path, (0, 3))
    (tmp_path / ".questdb-sf").unlink()
    assert doctor.examine(tmp_path).unacked_frames == 3, "other clients leave no marker"
    run("doctor", tmp_path)
    assert f"chmod o= {tmp_path}" in capsys.readouterr().out
