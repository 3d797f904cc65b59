"""Slot inspection and repair without the JVM: verdicts, every kind of damage, locks and the CLI."""

from __future__ import annotations

import errno
import fcntl
import io
import json
import os
import pickle
import random
import re
import struct
import subprocess
import sys
import tempfile
from itertools import pairwise
from pathlib import Path
from typing import Any

import google_crc32c
import pytest

from questdb_sf import cli, doctor, slot_commands, slots
from questdb_sf.errors import ErrorCode, SetupError
from tests.harness.server import ServerProcess
from tests.harness.slotfiles import FRAME_BYTES, make_slot, message, segment

NOBODY = 65534
RECORDED = Path(__file__).parents[2] / "jvm/engine/src/test/resources/slots"


def damage(slot: Path, segment_number: int, frame: int) -> None:
    """Flips one byte of a frame's payload."""
    file = slot / f"sf-{segment_number:016x}.sfa"
    data = bytearray(file.read_bytes())
    data[24 + frame * FRAME_BYTES + FRAME_BYTES - 1] ^= 0xFF
    file.write_bytes(data)


def readable(slot: Path) -> list[int]:
    return [f["tables"][0]["data"][0]["n"] for f in slots.dump(slot, rows=True)]


def run(*arguments: object) -> int:
    return cli.main([str(a) for a in arguments])


def answer(capsys: pytest.CaptureFixture[str], *arguments: object) -> tuple[int, Any]:
    """The exit status and the JSON of a command."""
    capsys.readouterr()
    return run(*arguments, "--json"), json.loads(capsys.readouterr().out)


def numbers(text: object) -> list[int]:
    """The numbers that a message names, such as the first and last FSN of a loss."""
    return [int(n) for n in re.findall(r"(?<![\w.-])\d+(?![\w-])", str(text))]


def findings(sf_dir: Path) -> list[doctor.Finding]:
    """What the doctor says about the slot of `make_slot`."""
    return [f for f in doctor.examine(sf_dir).findings if f.about == "app-0"]


def assert_doctor_advises_repair(sf_dir: Path) -> None:
    finding = findings(sf_dir)[-1]
    assert (finding.level, "slots repair" in finding.todo) == (doctor.ACTION, True)


def missing(slot: Path) -> list[tuple[int, int]]:
    return [(m.from_fsn, m.to_fsn) for m in slots.inspect(slot).missing]


def refused_for(slot: Path) -> list[int]:
    """The first and last FSN that a refusal names."""
    report = slots.inspect(slot)
    assert report.verdict == slots.REFUSED
    return numbers(report.reason)[:2]


@pytest.mark.parametrize("recorded", sorted(RECORDED.glob("*.expect.json")), ids=lambda p: p.name)
def test_recorded_slots_are_read_as_they_were_written(recorded: Path) -> None:
    expected = json.loads(recorded.read_text())
    slot = RECORDED / recorded.name.removesuffix(".expect.json")
    found = {s.file: s for s in slots.inspect(slot).segments}
    for wanted in expected["segments"]:
        got = found[wanted["file"]]
        assert (got.frames, got.valid_end) == (wanted["frame_count"], wanted["end"])
    frames = [frame for wanted in expected["segments"] for frame in wanted["frames"]]
    assert [f["crc32c"] for f in slots.dump(slot)] == [f["crc"] for f in frames]


def test_a_clean_slot_needs_no_repair(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3), (3, 2), acked=1)
    assert slots.inspect(slot).verdict == slots.CLEAN
    plan = slot_commands.repair(slot)
    assert (plan.given_up, plan.watermark) == ([], None)
    assert readable(slot) == [0, 1, 2, 3, 4]


def test_frames_behind_damage_are_readable_and_repair_keeps_those_before(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3), (3, 4), (7, 2))
    before = {p.name: p.read_bytes() for p in slot.glob("*.sfa")}
    damage(slot, 1, 1)
    damaged = (slot / f"sf-{1:016x}.sfa").read_bytes()
    report = slots.inspect(slot)
    assert report.verdict == slots.REFUSED
    assert numbers(report.reason)[:2] == [24 + FRAME_BYTES, 4], "offset and FSN"
    assert readable(slot) == [0, 1, 2, 3, 5, 6, 7, 8]

    plan = slot_commands.plan_repair(slot)
    assert (plan.cut, plan.aside) == ({f"sf-{1:016x}.sfa": 24 + FRAME_BYTES}, [f"sf-{2:016x}.sfa"])
    assert numbers(plan.given_up[0])[-2:] == [2, 2], "readable frames and rows after the damage"
    assert (slot / f"sf-{1:016x}.sfa").read_bytes() == damaged, "planning changes nothing"
    assert slot_commands.repair(slot).kept_frames == 4
    assert readable(slot) == [0, 1, 2, 3]
    assert slots.inspect(slot).verdict == slots.CLEAN
    assert (slot / f"sf-{1:016x}.sfa.corrupt").read_bytes() == damaged
    assert (slot / f"sf-{2:016x}.sfa.corrupt").read_bytes() == before[f"sf-{2:016x}.sfa"]


def test_a_missing_segment_a_bad_header_and_frames_twice(tmp_path: Path) -> None:
    gap = make_slot(tmp_path / "gap", (0, 2), (4, 2))
    assert slots.inspect(gap).verdict == slots.REFUSED
    slot_commands.repair(gap)
    assert readable(gap) == [0, 1]

    header = make_slot(tmp_path / "header", (0, 2), (2, 2), (4, 2))
    file = header / f"sf-{1:016x}.sfa"
    file.write_bytes(b"XX" + file.read_bytes()[2:])
    assert readable(header) == [0, 1, 2, 3, 4, 5]
    slot_commands.repair(header)
    assert readable(header) == [0, 1]

    twice = make_slot(tmp_path / "twice", (0, 3), (2, 2))
    slot_commands.repair(twice)
    assert readable(twice) == [0, 1, 2]
    for slot in (gap, header, twice):
        assert slots.inspect(slot).verdict == slots.CLEAN


def test_what_is_missing_before_the_first_segment_is_given_up_alone(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 2), (4, 2), acked=1)
    assert refused_for(slot) == [2, 3]
    assert slot_commands.repair(slot).watermark == slots.watermark(slot) == 3
    report = slots.inspect(slot)
    assert (report.verdict, report.acked_fsn, report.published_fsn) == (slots.CLEAN, 3, 5)


def test_damage_in_what_is_acknowledged_leaves_an_empty_slot(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 6), acked=3)
    damage(slot, 0, 2)
    slot_commands.repair(slot)
    report = slots.inspect(slot)
    assert report.verdict == slots.CLEAN
    assert readable(slot) == []
    assert report.published_fsn == -1


@pytest.mark.parametrize("hit", range(3))
def test_any_flipped_byte_can_be_repaired_and_no_good_frame_before_it_is_lost(
    tmp_path: Path, hit: int
) -> None:
    dice = random.Random(hit)
    # One byte of each field: those of the header, then checksum, length and payload of each frame.
    starts = [0, 4, 5, 6, 8, 16, *(24 + n * FRAME_BYTES + at for n in range(3) for at in (0, 4, 8))]
    for field in pairwise([*starts, 24 + 3 * FRAME_BYTES]):
        position = dice.randrange(*field)
        slot = make_slot(tmp_path / str(position), (0, 3), (3, 3), (6, 3))
        file = slot / f"sf-{hit:016x}.sfa"
        data = bytearray(file.read_bytes())
        data[position] ^= 1 << dice.randrange(8)
        file.write_bytes(data)
        frame = hit * 3 + (position - 24) // FRAME_BYTES
        verdict = slots.inspect(slot).verdict
        if 16 <= position < 24:  # the time of creation decides nothing
            assert (verdict, readable(slot)) == (slots.CLEAN, [*range(9)]), position
        elif position >= 24 and frame == 8:  # the same as a write that was cut off
            assert (verdict, readable(slot)) == (slots.TORN, [*range(8)]), position
        else:
            assert verdict == slots.REFUSED, position
            if data[4] > 1 or data[5]:  # a newer version, or its flags
                with pytest.raises(slot_commands.NotRepairable):
                    slot_commands.repair(slot)
                continue
            slot_commands.repair(slot)
            assert slots.inspect(slot).verdict != slots.REFUSED, position
            kept = readable(slot)
            if position >= 24:
                assert kept == [*range(frame)], position
            elif 8 <= position < 16:  # a changed base FSN may put the segment anywhere
                assert kept and kept == [*range(kept[0], kept[0] + len(kept))], position
            else:
                assert kept == ([*range(hit * 3)] if hit else [*range(3, 9)]), position


def test_a_report_reads_the_frames_of_a_segment_on_first_use(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 2), (2, 2), (4, 2), (6, 2))
    report = pickle.loads(pickle.dumps(slots.inspect(slot)))
    kept, grown, replaced, gone = report.segments
    expected = slots.scan(slot / kept.file).content
    (slot / grown.file).write_bytes(segment(2, 3))
    (slot / replaced.file).write_bytes(segment(9, 2))
    (slot / gone.file).unlink()
    assert len(report.to_json()["segments"]) == 4, "needs no frames"
    assert kept.content == expected
    assert [frame.payload for frame in grown.content] == [message(2), message(3)]
    for changed in (replaced, gone):
        with pytest.raises(slots.SlotUnreadable, match=changed.file):
            len(changed.content)
    (slot / kept.file).unlink()
    assert kept.content == expected


def test_drain_without_java_raises_an_error_of_both_families(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(slots.SlotUnreadable) as caught:
        slot_commands.drain(make_slot(tmp_path, (0, 1)))
    assert isinstance(caught.value, SetupError)
    assert caught.value.code == ErrorCode.JAVA_MISSING


def test_the_tools_for_slots_import_neither_spark_nor_a_jvm() -> None:
    code = (
        "import sys, questdb_sf.cli, questdb_sf.dead_letters, questdb_sf.doctor, questdb_sf.slot_commands\n"
        "print({'jpype', 'py4j', 'pyspark', 'questdb_sf.spark', 'questdb_sf.sender'} & set(sys.modules))"
    )
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == "set()"


def test_a_held_slot_is_not_changed(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3))
    (slot / ".failed").write_text("because\n")
    damage(slot, 0, 1)
    with (slot / ".lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert slots.inspect(slot).verdict == slots.LIVE
        for change in ("quarantine", "clear-failed"):
            assert run("slots", change, slot) == 2
        assert run("slots", "repair", "--yes", slot) == 2
    assert readable(slot) == [0, 2]
    assert (slot / ".failed").exists()


def test_a_directory_that_is_no_slot_is_not_called_clean(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    make_slot(tmp_path, (0, 3))
    (tmp_path / "empty").mkdir()
    for command in ("show", "dump"):
        status, said = answer(capsys, "slots", command, tmp_path / "empty")
        assert (status, said["error"]["code"]) == (2, "CANNOT_READ")
        assert run("slots", command, tmp_path) == 2
        assert "app-0" in capsys.readouterr().err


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
    assert run("slots", "show", slot) == 0
    assert run("slots", "clear-failed", slot) == 0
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


@pytest.mark.parametrize("victim", [0, 1, 2])
@pytest.mark.parametrize("left", [None, 0, 24, 4096])
def test_a_segment_that_is_gone_is_refused_and_repair_names_what_is_missing(
    tmp_path: Path, victim: int, left: int | None
) -> None:
    slot = make_slot(tmp_path, (0, 3), (3, 3), (6, 3), acked=1, witness=(1, 0, 8, 8))
    file = slot / f"sf-{victim:016x}.sfa"
    if left is None:
        file.unlink()
    else:
        file.write_bytes(file.read_bytes()[:24] if left == 24 else bytes(left))
    assert refused_for(slot) == [[2, 2], [2, 6], [6, 8]][victim], "the loss, or its neighbours"
    assert_doctor_advises_repair(tmp_path)
    assert slot_commands.repair(slot).given_up
    assert readable(slot) == ([*range(3, 9)] if victim == 0 else [*range(victim * 3)])
    assert slots.inspect(slot).verdict == slots.CLEAN


def test_a_wrong_base_or_watermark_hides_no_frame(tmp_path: Path) -> None:
    risen = make_slot(tmp_path / "risen", (0, 3), acked=2, witness=(0, 0, 2, 2))
    assert slots.inspect(risen).acked_fsn == 0
    moved = make_slot(tmp_path / "moved", (8, 6), acked=11, witness=(11, 10, 15, 15))
    assert refused_for(moved) == [14, 15]
    slot_commands.repair(moved)
    assert (
        slots.inspect(moved).acked_fsn == 7
    )  # the correct FSNs are unknown, so everything is resent


def test_an_acknowledged_head_may_be_dropped(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3), (3, 3), acked=2, witness=(2, 0, 2, 2))
    report = slots.inspect(slot)
    assert (report.verdict, report.acked_fsn, report.published_fsn) == (slots.CLEAN, 2, 5)


@pytest.mark.parametrize("acked", [-1, 4])
def test_a_slot_that_another_client_emptied_is_not_refused(tmp_path: Path, acked: int) -> None:
    """Other clients delete the files they know, but leave ``.witness`` behind."""
    slot = make_slot(tmp_path, acked=acked, witness=(acked, 0, 8, 8))
    assert "slots repair" in str(slots.inspect(slot).reason)
    (slot / ".ack-watermark").write_bytes(struct.pack("<4sIq", b"AKW1", 0, 8))
    assert (slots.inspect(slot).verdict, slots.inspect(slot).missing) == (slots.CLEAN, [])
    (slot / ".ack-watermark").unlink()
    assert missing(slot) == [(acked + 1, 8)]
    loss, state = findings(tmp_path)
    assert (numbers(loss.what)[:2], state.level) == ([acked + 1, 8], doctor.OK)


@pytest.mark.parametrize("watermark", [None, -1, 0, 3])
@pytest.mark.parametrize("witness", [(-1, 0, 8, 8), (4, 3, 8, 8), (4, 5, 8, 8), (8, 9, 8, 8)])
def test_a_slot_that_another_client_began_anew_is_sent_whole(
    tmp_path: Path, witness: tuple[int, int, int, int], watermark: int | None
) -> None:
    """The witness's FSNs refer to different frames."""
    done = -1 if watermark is None else watermark
    long = slots.inspect(make_slot(tmp_path / "long", (0, 12), acked=watermark, witness=witness))
    assert (long.verdict, long.missing) == (slots.CLEAN, [])
    assert long.acked_fsn <= done
    short = slots.inspect(make_slot(tmp_path / "short", (0, 4), acked=watermark, witness=witness))
    if short.verdict == slots.REFUSED:
        assert done >= witness[0]
        assert "slots repair" in str(short.reason)
        slot_commands.repair(tmp_path / "short/app-0")
        short = slots.inspect(tmp_path / "short/app-0")
    assert (short.verdict, short.acked_fsn <= done, short.published_fsn) == (slots.CLEAN, True, 3)


@pytest.mark.parametrize("watermark", [None, 5])
@pytest.mark.parametrize(
    "witness", [(500, 400, 500, 500), (21, 21, 30, 30), (22, 20, 23, 23), (22, 22, 23, 23)]
)
def test_a_stale_witness_hides_no_missing_front(
    tmp_path: Path, witness: tuple[int, int, int, int], watermark: int | None
) -> None:
    """The witness covers the same FSNs, but not the same frames as the missing ones."""
    slot = make_slot(tmp_path, (21, 3), acked=watermark, witness=witness)
    first = 0 if watermark is None else watermark + 1
    for _ in range(2):
        assert refused_for(slot) == [first, 20]
        another_boot(slot)
    assert_doctor_advises_repair(tmp_path)
    assert slot_commands.repair(slot).given_up
    assert (slots.inspect(slot).verdict, len(readable(slot))) == (slots.CLEAN, 3)


@pytest.mark.parametrize("watermark", [None, 3])
def test_a_front_that_only_the_witness_releases_is_named(
    tmp_path: Path, watermark: int | None
) -> None:
    """Every frame that the witness records is present, so only the watermark is wrong."""
    slot = make_slot(tmp_path, (6, 3), acked=watermark, witness=(7, 6, 8, 8))
    report = slots.inspect(slot)
    assert (report.verdict, report.acked_fsn, report.published_fsn) == (slots.CLEAN, 5, 8)
    first = 0 if watermark is None else watermark + 1
    assert missing(slot) == [(first, 5)]
    assert numbers(findings(tmp_path)[0].what)[:2] == [first, 5]


def test_a_watermark_that_a_power_cut_left_behind_softens_no_promise(tmp_path: Path) -> None:
    """Neither file is forced on write, so the newer witness may be the only one to survive."""
    forced = make_slot(tmp_path / "forced", (0, 3), acked=0, witness=(1, 0, 8, 8))
    another_boot(forced)
    assert refused_for(forced) == [3, 8]
    unforced = make_slot(tmp_path / "unforced", (0, 3), acked=0, witness=(1, 0, 8, 2))
    another_boot(unforced)
    assert (slots.inspect(unforced).verdict, missing(unforced)) == (slots.CLEAN, [(3, 8)])
    (forced / f"sf-{0:016x}.sfa").unlink()  # another client drains the slot
    (forced / ".ack-watermark").unlink()
    assert (slots.inspect(forced).verdict, missing(forced)) == (slots.CLEAN, [(2, 8)])


def test_what_a_torn_end_lacks_is_damage_unless_the_host_went_down(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3), acked=-1, witness=(-1, 0, 2, 0))
    damage(slot, 0, 2)
    assert refused_for(slot) == [2, 2]
    another_boot(slot)
    report = slots.inspect(slot)
    assert (report.verdict, report.published_fsn) == (slots.TORN, 1)
    assert missing(slot) == [(2, 2)]
    assert numbers(findings(tmp_path)[0].what) == [2, 2]
    damage(slot, 0, 0)
    file = slot / f"sf-{0:016x}.sfa"
    file.write_bytes(file.read_bytes()[: 24 + FRAME_BYTES].ljust(4096, b"\0"))
    assert refused_for(slot)[0] == 0


def another_boot(slot: Path) -> None:
    """Simulates a reboot since the witness was written."""
    body = bytearray((slot / ".witness").read_bytes()[:-4])
    body[40:48] = struct.pack("<q", 1)
    (slot / ".witness").write_bytes(body + struct.pack("<I", google_crc32c.value(bytes(body))))


def test_a_damaged_first_frame_is_not_an_empty_slot(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3), (3, 3))
    damage(slot, 0, 0)
    assert slots.inspect(slot).verdict == slots.REFUSED
    assert_doctor_advises_repair(tmp_path)
    slot_commands.repair(slot)
    assert readable(slot) == []


def test_the_front_may_lack_only_in_slots_of_others_and_doctor_says_so(tmp_path: Path) -> None:
    make_slot(tmp_path, (4, 2))
    assert numbers(findings(tmp_path)[0].what)[:2] == [0, 3]
    (tmp_path / "app-0/.target").write_text("format=1\n")
    assert slots.inspect(tmp_path / "app-0").verdict == slots.REFUSED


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
    assert verdicts == {"app-0": slots.CLEAN, "odd": slots.UNREADABLE}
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
            Path(place, "app-0").chmod(0o755)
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
    assert numbers(capsys.readouterr().out.splitlines()[0])[-3:] == [1, 0, 1], (
        "slots, frames, unreadable"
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
    with (slot / ".lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert run("doctor", tmp_path) == 1
    assert "qdb:9000" in capsys.readouterr().out


def test_a_hole_of_terabytes_is_not_read(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3))
    os.truncate(slot / f"sf-{0:016x}.sfa", 4 << 40)
    assert refused_for(slot)[0] == 4 << 40


def test_slots_that_this_version_does_not_send_are_not_called_sound(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    slot = make_slot(tmp_path, (0, 3))
    payload = bytearray(message(3))
    payload[12] = 7  # its dictionary delta depends on other frames
    file = slot / f"sf-{0:016x}.sfa"
    covered = struct.pack("<I", len(payload)) + payload
    data = bytearray(file.read_bytes())
    end = 24 + 3 * FRAME_BYTES
    data[end : end + FRAME_BYTES] = struct.pack("<I", google_crc32c.value(covered)) + covered
    file.write_bytes(data)
    newer = str(slots.inspect(slot).newer)
    assert numbers(newer) == [3]
    for command, status in (("verify", tmp_path), 1), (("repair", slot), 0):
        assert run("slots", *command) == status
        assert newer in capsys.readouterr().out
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
    assert run("doctor", tmp_path) == 2
    assert "app-0" in capsys.readouterr().err
    (tmp_path / ".questdb-sf").touch()
    run("doctor", tmp_path)
    assert f"chmod o= {tmp_path}" in capsys.readouterr().out


def test_drain_sends_a_repaired_slot_and_refuses_it_before(
    tmp_path: Path,
    server: ServerProcess,
    capfd: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    slot = make_slot(tmp_path, (0, 3))
    damage(slot, 0, 1)
    connect_string = f"ws::addr={server.addr};sf_min_free_bytes=0;"
    monkeypatch.setenv(slot_commands.CONNECT_STRING_VARIABLE, connect_string)

    def drain(*more: str) -> tuple[int, dict]:
        status = run("slots", "drain", slot, *more)
        out, err = capfd.readouterr()
        answer = json.loads(out)
        assert answer["error"] is None or err.count(answer["error"]) == 1, "told once"
        return status, answer

    status, answer = drain("--json")
    assert (status, answer["code"]) == (1, "SLOT_REFUSED")  # no .target
    status, answer = drain("--json", "--any-target")
    assert (status, answer["code"]) == (1, "SLOT_REFUSED")
    assert "slots repair" in answer["error"]
    slot_commands.repair(slot)
    status, answer = drain("--any-target")  # a pipe gets the report without --json
    assert (status, answer["drained"]) == (0, True)
    server.assert_rows("t", "n", [[0]])
    assert not list(slot.glob("*.sfa"))
