"""Slot inspection and repair: verdicts, every kind of damage, and locks."""

from __future__ import annotations

import json
import os
import random
import struct
import subprocess
import sys
from itertools import pairwise
from pathlib import Path

import google_crc32c
import pytest

from questdb_sf import doctor, slot_commands, slots
from questdb_sf.errors import ErrorCode, SetupError
from tests.harness.slotfiles import FRAME_BYTES, damage, locked, make_slot
from tests.unit.slot_tools import (
    answer,
    assert_doctor_advises_repair,
    findings,
    missing,
    needs_boot_id,
    numbers,
    readable,
    refused_for,
    run,
)

RECORDED = Path(__file__).parents[2] / "jvm/engine/src/test/resources/slots"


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
    assert (plan.given_up, plan.marks) == ([], None)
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
    assert slot_commands.repair(slot).marks.acked == slots.watermark(slot) == 3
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


@pytest.mark.parametrize(
    "hit",
    [pytest.param(0, marks=pytest.mark.nightly), 1, pytest.param(2, marks=pytest.mark.nightly)],
)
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
            if data[4] > 1 or data[5] > 1:  # a newer version, or its flags
                with pytest.raises(slot_commands.NotRepairable):
                    slot_commands.repair(slot)
                continue
            slot_commands.repair(slot)
            assert slots.inspect(slot).verdict != slots.REFUSED, position
            kept = readable(slot)
            if position == 5:  # the flag that requires a manifest
                assert kept == [*range(9)]
            elif position >= 24:
                assert kept == [*range(frame)], position
            elif 8 <= position < 16:  # a changed base FSN may put the segment anywhere
                assert kept and kept == [*range(kept[0], kept[0] + len(kept))], position
            else:
                assert kept == ([*range(hit * 3)] if hit else [*range(3, 9)]), position


def test_a_report_counts_frames_without_keeping_them(tmp_path: Path) -> None:
    report = slots.inspect(make_slot(tmp_path, (0, 2), (2, 3)))
    assert [(one.frames, one.content) for one in report.segments] == [(2, []), (3, [])]


@pytest.mark.parametrize("command", [slot_commands.drain, slot_commands.repair])
def test_a_command_without_java_raises_a_setup_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, command
) -> None:
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(SetupError) as caught:
        command(make_slot(tmp_path, (0, 1), (2, 1)))
    assert caught.value.code == ErrorCode.JAVA_MISSING


def test_the_tools_for_slots_import_neither_spark_nor_a_jvm() -> None:
    code = (
        "import sys, questdb_sf.cli, questdb_sf.dead_letters, questdb_sf.doctor, questdb_sf.slot_commands\n"
        "print({'jpype', 'py4j', 'pyspark', 'questdb_sf.spark', 'questdb_sf.sender'} & set(sys.modules))"
    )
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == "set()"


def test_a_held_slot_is_not_changed(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    slot = make_slot(tmp_path, (0, 3))
    (slot / ".failed").write_text("because\n")
    damage(slot, 0, 1)
    with locked(slot):
        assert slots.inspect(slot).verdict == slots.LIVE
        for change in ("quarantine", "clear-failed"):
            status, said = answer(capsys, "slots", change, slot)
            assert (status, said["error"]["code"]) == (2, "SLOT_LOCKED")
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
@needs_boot_id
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


@needs_boot_id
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


def test_a_hole_of_terabytes_is_not_read(tmp_path: Path) -> None:
    slot = make_slot(tmp_path, (0, 3))
    os.truncate(slot / f"sf-{0:016x}.sfa", 4 << 40)
    assert refused_for(slot)[0] == 4 << 40
