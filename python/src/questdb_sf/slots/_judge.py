"""Decides from the scans of its files whether a slot may be opened, by the rules of the engine's ``SlotJudge``.

Touches no file. `make torture` compares the two on damaged slots; a rule that changes here changes there.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from questdb_sf.slots._segments import Segment, in_order
from questdb_sf.slots._side_files import MANIFEST, WITNESS, Manifest, Witness

_GENERATION = re.compile(r"sf-([0-9a-f]{16})\.sfa")


@dataclass(frozen=True)
class Clues:
    """Evidence from side files. ``ours``: this engine created the slot. ``set_aside``: damaged segments.

    There is no ``manifest`` in format 1, and no ``witness`` if the manifest shows that it is a leftover.
    """

    watermark: int | None
    witness: Witness | None
    ours: bool
    set_aside: Sequence[str]
    manifest: Manifest | None = None

    @property
    def released(self) -> int:
        """Highest FSN that may be missing at the end, because a side file has it as acknowledged."""
        return max(self.released_at_front, -1 if self.witness is None else self.witness.acked)

    @property
    def released_at_front(self) -> int:
        """Highest FSN whose segment may have been deleted. Watermark and manifest are forced before that."""
        return max(self._by_watermark, -1 if self.manifest is None else self.manifest.head - 1)

    @property
    def acked(self) -> int:
        """Up to here frames need not be sent: the lower of the two, as sending again is safe.

        A witness without a watermark may speak of frames that had these FSNs before. In format 2 the watermark has
        a checksum, and stands alone.
        """
        if self.witness is None or self.manifest is not None:
            return self._by_watermark
        return min(self._by_watermark, self.witness.acked)

    @property
    def witness_is_stale(self) -> bool:
        """Whether a client that knows no witness emptied the slot since, and left it behind.

        Others delete the watermark of a slot that they emptied and begin with a new one, if any, while the engine's
        is forced before the first frame and always written before the witness.

        A power cut may keep the newer witness and lose the newer watermark, as neither is forced when it is written.
        So after one a lower watermark says nothing, and what was forced must be there. A slot that another client
        emptied is not refused by that: it has no watermark, which no power cut removes. One that it restarted is,
        until it is emptied, repaired, or holds as many frames as were forced.
        """
        if self.manifest is not None:
            return False  # it has vouched for the witness
        if self.witness is None or self.watermark is None:
            return self.witness is not None
        return self.witness.same_boot and self.watermark < self.witness.acked

    @property
    def watermark_fault(self) -> str:
        """What is wrong with a watermark that is below the witness."""
        return "missing" if self.watermark is None else f"lower than in {WITNESS}"

    @property
    def _by_watermark(self) -> int:
        return -1 if self.watermark is None else self.watermark


@dataclass(frozen=True)
class Missing:
    """Frames that a slot is opened without, and nobody knows whether they arrived; ``why`` is a clause for people."""

    from_fsn: int
    to_fsn: int
    why: str

    def __str__(self) -> str:
        return f"frames {self.from_fsn} to {self.to_fsn} {self.why}"


@dataclass
class Judgement:
    """``kept`` are the segments to send from, by FSN; ``refusal`` says why the slot may not be opened, if so."""

    kept: list[Segment] = field(default_factory=list)
    acked: int = -1
    refusal: str | None = None
    missing: list[Missing] = field(default_factory=list)

    @property
    def published(self) -> int:
        """FSN of the newest frame, -1 if there is none."""
        return self.kept[-1].last_fsn if self.kept else -1


def judge(segments: Sequence[Segment], clues: Clues) -> Judgement:
    """Judges a slot of either format. Whether its frames have their symbols is left to ``_symbols``."""
    for segment in segments:
        if segment.fault or segment.hole:
            return Judgement(refusal=f"{segment.file} {segment.fault or segment.hole}")
    result = judge_frames(segments, clues)
    result.refusal = manifest_fault(segments, clues) or result.refusal
    return result


def judge_frames(segments: Sequence[Segment], clues: Clues) -> Judgement:
    """Judges undamaged segments, whether or not they are those that a manifest names."""
    framed = with_frames(segments)
    result = Judgement()
    if framed:
        acked = clues.acked
        if acked > framed[-1].last_fsn or _head_displaced(framed, clues):
            acked = -1
        acked = max(acked, below_head(segments, clues))
        kept = [left for left, right in pairwise(framed) if _last_held(left, right) > acked]
        result.kept = kept + framed[-1:]
        result.acked = max(acked, result.kept[0].base_fsn - 1)
        result.refusal = (
            _order(framed, clues)
            or _front(framed, result.kept[0], clues, result.missing)
            or contiguity(result.kept)
        )
    result.refusal = result.refusal or _end(result.published, clues, result.missing)
    if not result.refusal and not result.missing:
        result.missing = _lost_active(segments, result.published, clues)
        result.missing += [] if framed else _last_segment_gone(segments, clues)
    return result


def with_frames(segments: Sequence[Segment]) -> list[Segment]:
    """The segments that have a header and are no spares, by FSN."""
    return in_order(s for s in segments if not s.fault and (s.frames or s.torn_bytes))


def manifest_fault(segments: Sequence[Segment], clues: Clues) -> str | None:
    """The segments that the manifest names must exist, and none may hold later frames.

    The manifest and a new segment reach the disk in any order, so after a power cut the witness decides instead.
    """
    manifest = clues.manifest
    if manifest is None:
        flagged = next((s.file for s in segments if s.flagged), None)
        return flagged and f"{flagged} requires {MANIFEST}, which is missing or damaged"
    if _is_drained(segments, manifest) or (clues.witness and not clues.witness.same_boot):
        return None
    for base in (manifest.head, manifest.active):
        if not _begins(segments, base):
            return f"the segment with base FSN {base}, named by {MANIFEST}, is missing"
    newest = with_frames(segments)[-1]
    if newest.base_fsn > manifest.active:
        return f"{newest.file} holds frames beyond the active segment of {MANIFEST}"
    return None


def _is_drained(segments: Sequence[Segment], manifest: Manifest) -> bool:
    """Whether the slot is as a new one, or as the deletion of a drained one leaves it."""
    return manifest.head == manifest.active and not with_frames(segments)


def _begins(segments: Sequence[Segment], base: int) -> bool:
    """Whether a segment begins with an FSN. An empty one counts only where the frames end."""
    framed = with_frames(segments)
    at_end = bool(framed) and base == framed[-1].last_fsn + 1
    return any(s.base_fsn == base and s.valid_end for s in (segments if at_end else framed))


def below_head(segments: Sequence[Segment], clues: Clues) -> int:
    """Highest FSN of the segments that an interrupted trim has left, or -1."""
    manifest = clues.manifest
    return manifest.head - 1 if manifest and _begins(segments, manifest.head) else -1


def _lost_active(segments: Sequence[Segment], published: int, clues: Clues) -> list[Missing]:
    """A newest segment that a power cut has taken before the witness knew of its frames."""
    manifest = clues.manifest
    first = max(published, clues.released) + 1
    if manifest is None or manifest.active < first:
        return []
    if _is_drained(segments, manifest) or _begins(segments, manifest.active):
        return []
    why = "and any later ones were not forced to disk, and are lost"
    return [Missing(first, manifest.active, why)]


def _last_segment_gone(segments: Sequence[Segment], clues: Clues) -> list[Missing]:
    """Without a witness, a slot that has lost its only segment looks like one whose deletion was interrupted.

    An empty segment shows that neither happened, unless it is a spare, which has base FSN 0 and is not the first file.
    """
    if clues.manifest is None or clues.witness is not None:
        return []
    active = clues.manifest.active
    stamped = (s for s in segments if s.valid_end and s.base_fsn == active)
    if any(active > 0 or generation(s) <= 0 for s in stamped):
        return []
    first = clues.released + 1
    why = "and any later ones are assumed acknowledged: their segment is gone"
    return [Missing(first, first, why)]


def _head_displaced(framed: Sequence[Segment], clues: Clues) -> bool:
    """Whether the oldest segment that is needed should lie among those that are there, and does not.

    A base FSN is wrong, or another client emptied the slot and started over.
    """
    if clues.witness is None:
        return False
    head = clues.witness.head
    between = framed[0].base_fsn < head <= framed[-1].last_fsn
    return between and all(s.base_fsn != head for s in framed)


def _last_held(segment: Segment, following: Segment) -> int:
    """Highest FSN that a segment held: where its end is torn, up to the one behind it."""
    torn_up_to = following.base_fsn - 1 if segment.torn_bytes else -1
    return max(segment.last_fsn, torn_up_to)


def _order(framed: Sequence[Segment], clues: Clues) -> str | None:
    """Segments are made in the order of their frames, so a base FSN out of it is wrong.

    Another client may overtake its own spare, so two that join without a gap pass if a manifest vouches for the ends.
    """
    for before, after in pairwise(framed):
        joins = clues.manifest is not None and before.last_fsn + 1 == after.base_fsn
        if generation(before) > generation(after) and not joins:
            return (
                f"{before.file} begins with FSN {before.base_fsn}, but the older {after.file} begins with FSN "
                f"{after.base_fsn}: one of the two headers is wrong"
            )
    return None


def generation(segment: Segment) -> int:
    """The number in a segment's name, -1 if it has none."""
    named = _GENERATION.fullmatch(segment.file)
    return int(named[1], 16) if named else -1


def _front(
    framed: Sequence[Segment], first: Segment, clues: Clues, missing: list[Missing]
) -> str | None:
    """Why the slot may not begin where it does; adds the frames before it that nobody can vouch for.

    Nothing may be missing there but what the watermark releases: that is forced before a segment goes, so that a crash
    leaves none too low. A witness above it may speak of other frames that had these FSNs before.
    """
    released = clues.released_at_front
    if first.base_fsn <= released + 1:
        return None
    gap = f"frames {released + 1} to {first.base_fsn - 1} are missing before {first.file}"
    if _matches_witness(framed, first, clues):
        why = f"are assumed acknowledged, based on {WITNESS}; the watermark is {clues.watermark_fault}"
    elif clues.watermark is not None or clues.manifest is not None:
        return f"{gap}: they are above the watermark"
    elif clues.ours:
        return f"{gap}, and no watermark shows that they were acknowledged"
    elif clues.set_aside:
        return f"{gap}; they may be in {clues.set_aside[0]}, which was quarantined"
    else:
        why = "are assumed acknowledged: another client created the slot without a watermark"
    missing.append(Missing(released + 1, first.base_fsn - 1, why))
    return None


def _matches_witness(framed: Sequence[Segment], first: Segment, clues: Clues) -> bool:
    """Whether the segments match the witness. If so, the watermark is wrong."""
    witness = clues.witness
    if witness is None or _head_displaced(framed, clues):
        return False
    return first.base_fsn <= witness.head and witness.all_written <= framed[-1].last_fsn


def contiguity(kept: Sequence[Segment]) -> str | None:
    """Why segments do not follow each other without a gap, or None."""
    for left, right in pairwise(kept):
        expected = left.last_fsn + 1
        if right.base_fsn != expected:
            where = f" and is damaged from offset {left.valid_end}" if left.torn_bytes else ""
            what = (
                f"frames {expected} to {right.base_fsn - 1} are missing"
                if right.base_fsn > expected
                else f"frames {right.base_fsn} to {expected - 1} appear twice"
            )
            return (
                f"{left.file} ends with FSN {expected - 1}{where}, but {right.file} begins with FSN "
                f"{right.base_fsn}: {what}"
            )
    return None


def _end(published: int, clues: Clues, missing: list[Missing]) -> str | None:
    """What was written must be there, or acknowledged: also where the end is torn.

    Only a host that went down loses what was not forced; that is added to what is missing.
    """
    witness = clues.witness
    if witness is None:
        return None
    first = max(published, clues.released) + 1
    if witness.all_written < first:
        return None
    if clues.witness_is_stale:
        why = (
            "are assumed acknowledged, because another client emptied the slot: its watermark is "
            f"{clues.watermark_fault}"
        )
    elif witness.promised >= first:
        how = "written since the host last booted" if witness.same_boot else "forced to disk"
        return (
            f"frames {first} to {witness.promised} are missing at the end: {WITNESS} says they were {how}. If another "
            "client emptied the slot and reused it, run 'questdb-sf slots repair' to accept it as it is"
        )
    else:
        why = "were written but not forced to disk, and are lost"
    missing.append(Missing(first, witness.all_written, why))
    return None
