"""The slot tools on format 2, and on the slots that the released client left behind."""

import fcntl
import shutil
import struct
from pathlib import Path

import pytest

from questdb_sf import doctor, slot_commands, slots
from questdb_sf._engine import commands
from questdb_sf.slots._side_files import DICTIONARY, MANIFEST, is_foreign
from tests.harness.slotfiles import (
    OUR_GENERATION,
    dictionary_file,
    make_delta_slot,
    make_slot,
    record_pair,
    segment_of,
    symbol_message,
    witness_file,
)
from tests.unit.slot_tools import answer, findings, missing, needs_boot_id, numbers, readable, run

RECORDED = Path(__file__).parents[2] / "jvm/engine/src/test/resources/slots"
TRIMMED = ((3, 3), (6, 2))


def state(slot):
    report = slots.inspect(slot)
    return report.verdict, report.acked_fsn, report.published_fsn


def symbols(slot):
    lines = slots.dump(slot, rows=True)
    return [row["s"] for line in lines for table in line["tables"] for row in table["data"]]


def contents(slot):
    return {p.name: p.read_bytes() for p in slot.iterdir() if not p.name.startswith(".lock")}


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("basic_unacked", (slots.CLEAN, -1, 3)),
        ("ack_watermark", (slots.CLEAN, 2, 3)),
        ("multi_segment", (slots.CLEAN, -1, 19)),
        ("two_sessions", (slots.CLEAN, -1, 3)),
        ("clean_close_unacked", (slots.CLEAN, -1, 3)),
        ("torn_flip", (slots.TORN, -1, 2)),
        ("torn_truncated_file", (slots.TORN, -1, 2)),
        ("dict_missing", (slots.CLEAN, -1, 3)),
        ("no_manifest_flags0", (slots.CLEAN, -1, 19)),
        ("wm_spec16", (slots.CLEAN, 2, 3)),
        ("spec_redefine", (slots.CLEAN, -1, 2)),  # each frame has a dictionary of its own
    ],
)
def test_a_slot_of_the_released_client_can_be_sent(tmp_path, name, expected):
    slot = shutil.copytree(RECORDED / name, tmp_path / name)
    assert state(slot) == expected
    assert run("slots", "verify", tmp_path) == 0
    assert doctor.examine(tmp_path).unacked_frames == expected[2] - expected[1]
    assert "{'id'" not in str([*slots.dump(slot, rows=True)])
    assert slot_commands.plan_repair(slot).given_up == []


def test_another_client_may_use_a_spare_after_a_newer_segment(tmp_path):
    slot = make_delta_slot(tmp_path, (0, 2), (2, 2), (4, 2), (6, 2), ours=False)
    second, third = (slot / f"sf-{n:016x}.sfa" for n in (1, 2))
    earlier, later = second.read_bytes(), third.read_bytes()
    second.write_bytes(later)
    third.write_bytes(earlier)
    assert state(slot) == (slots.CLEAN, -1, 7)
    assert symbols(slot) == [f"s{n // 2}" for n in range(8)]
    assert slot_commands.plan_repair(slot).given_up == []


@pytest.mark.parametrize(
    ("name", "kept"),
    [("gap", 13), ("off_man_corrupt", 4), ("off_dict_wrong", 4)],
)
def test_what_the_released_client_refuses_is_refused_and_can_be_repaired(tmp_path, name, kept):
    slot = shutil.copytree(RECORDED / name, tmp_path / name)
    report = slots.inspect(slot)
    assert (report.verdict, report.newer) == (slots.REFUSED, None)
    before = [line["tables"] for line in slots.dump(slot, rows=True)]
    assert slot_commands.repair(slot).kept_frames == kept
    assert state(slot) == (slots.CLEAN, -1, kept - 1)
    assert [line["tables"] for line in slots.dump(slot, rows=True)] == before[:kept]


def test_the_loss_of_the_only_segment_is_named_without_a_witness(tmp_path):
    slot = shutil.copytree(RECORDED / "ack_watermark", tmp_path / "lost")
    (slot / f"sf-{0:016x}.sfa").unlink()
    assert (state(slot), missing(slot)) == ((slots.CLEAN, -1, -1), [(3, 3)])
    unused = make_delta_slot(tmp_path, (0, 0), ours=False)
    assert (state(unused), missing(unused)) == ((slots.CLEAN, -1, -1), [])


def test_rows_get_the_symbols_of_trimmed_frames(tmp_path, capsys):
    slot = make_delta_slot(tmp_path, *TRIMMED, acked=3)
    status, shown = answer(capsys, "slots", "show", slot)
    assert (status, shown["format"], shown["symbols"], shown["newer"]) == (0, 2, 8, None)
    (slot / DICTIONARY).write_bytes(dictionary_file(["s0", "s1", "s2", "s3"])[:-1])
    assert state(slot) == (slots.CLEAN, 3, 7), "the acknowledged frame 3 has the fourth symbol"
    assert symbols(slot) == ["s1", "s2", "s2", "s3", "s3"]
    assert doctor.examine(tmp_path).unacked_rows == 4


def test_frames_without_tables_and_a_single_empty_segment_are_clean(tmp_path):
    slot = make_delta_slot(tmp_path / "symbols", (0, 2))
    only_symbols = struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 0, 5) + b"\x00\x01\x02s0"
    payloads = [only_symbols, symbol_message(1, 0, 1, [])]
    (slot / f"sf-{0:016x}.sfa").write_bytes(segment_of(0, payloads, flags=1))
    (slot / DICTIONARY).unlink()
    assert (state(slot), symbols(slot)) == ((slots.CLEAN, -1, 1), ["s0"])
    assert doctor.examine(slot.parent).unacked_rows == 1
    emptied = make_delta_slot(tmp_path / "emptied", (8, 0), acked=7)
    assert (state(emptied), missing(emptied)) == ((slots.CLEAN, -1, -1), [])


@needs_boot_id
def test_after_a_power_cut_the_witness_outranks_the_manifest(tmp_path):
    slot = make_delta_slot(tmp_path, *TRIMMED, acked=3)
    (slot / MANIFEST).write_bytes(record_pair(b"SFM1", (OUR_GENERATION, 3, 8)))
    assert slots.inspect(slot).verdict == slots.REFUSED
    (slot / slots.WITNESS).write_bytes(witness_file((3, 3, 7, 7), boot_id=1))
    assert (state(slot), missing(slot)) == ((slots.CLEAN, 3, 7), [(8, 8)])


def test_our_files_in_a_slot_that_another_client_began_count_for_nothing(tmp_path):
    slot = make_delta_slot(tmp_path, (0, 3), (3, 3), ours=False)
    (slot / slots.WITNESS).write_bytes(witness_file((-1, 0, 99, 99)))
    (slot / ".target").write_text("hosts=elsewhere:9000\n")
    assert state(slot) == (slots.CLEAN, -1, 5)
    (finding,) = findings(tmp_path)
    assert ("elsewhere" in finding.what, "--any-target" in finding.todo) == (False, True)
    (slot / f"sf-{1:016x}.sfa").unlink()
    slot_commands.repair(slot)
    assert (state(slot), is_foreign(slot)) == ((slots.CLEAN, -1, 2), False)
    assert not (slot / ".target").exists(), "our manifest would vouch for it"


@pytest.mark.parametrize("ours", [True, False])
def test_a_lost_manifest_costs_no_frame_and_repeats_none(tmp_path, ours):
    slot = make_delta_slot(tmp_path, *TRIMMED, acked=3, ours=ours)
    (slot / MANIFEST).write_bytes(bytes(8192))
    assert slots.inspect(slot).verdict == slots.REFUSED
    plan = slot_commands.repair(slot)
    assert (plan.aside, plan.cut, plan.kept_frames) == ([], {}, 5)
    assert state(slot) == (slots.CLEAN, 3, 7)


def test_frames_whose_symbols_are_lost_go_only_after_the_plan_says_so(tmp_path):
    slot = make_delta_slot(tmp_path, *TRIMMED, acked=3)
    (slot / DICTIONARY).write_bytes(dictionary_file(["s0", "s1"]))
    (slot / f"sf-{2:016x}.sfa").write_bytes(segment_of(0, [], flags=1))  # a spare
    assert numbers(slots.inspect(slot).reason) == [4, 2, 3]
    assert symbols(slot) == ["s1", {"id": 2}, {"id": 2}, "s3", "s3"]
    before = contents(slot)
    assert run("slots", "repair", slot) == 1
    assert contents(slot) == before
    plan = slot_commands.repair(slot)
    assert [numbers(loss)[-2:] for loss in plan.given_up] == [[2, 2], [2, 2]], "frames and rows"
    assert (state(slot), readable(slot)) == ((slots.CLEAN, -1, -1), [])
    for name in (f"sf-{0:016x}.sfa", f"sf-{1:016x}.sfa", DICTIONARY):
        assert (slot / f"{name}.corrupt").read_bytes() == before[name]


def test_repair_keeps_the_frames_before_a_gap_in_the_symbols(tmp_path):
    slot = make_slot(tmp_path, (0, 0), (2, 1))
    payloads = [symbol_message(0, 0, 0, ["a"]), symbol_message(1, 1, 2, ["c"])]
    (slot / f"sf-{0:016x}.sfa").write_bytes(segment_of(0, payloads))
    assert slots.inspect(slot).verdict == slots.REFUSED
    assert slot_commands.repair(slot).aside == [f"sf-{1:016x}.sfa"]
    assert (state(slot), symbols(slot)) == ((slots.CLEAN, -1, 0), ["a"])


@pytest.mark.parametrize("error", [slot_commands.NotRepairable, slot_commands.SlotHeld])
def test_the_engine_changes_nothing_if_a_sender_came_after_the_plan(tmp_path, monkeypatch, error):
    slot = make_delta_slot(tmp_path, *TRIMMED, acked=3)
    (slot / MANIFEST).unlink()
    apply, before = commands.repair, {}

    def late(directory, plan):
        with (slot / ".lock").open() as lock:
            if error is slot_commands.SlotHeld:
                fcntl.flock(lock, fcntl.LOCK_EX)
            else:
                (slot / slots.WATERMARK).write_bytes(record_pair(b"AKW1", (1, 4, 0)))
            before.update(contents(slot))
            return apply(directory, plan)

    monkeypatch.setattr(commands, "repair", late)
    with pytest.raises(error):
        slot_commands.repair(slot)
    assert contents(slot) == before
