"""``questdb-sf doctor``: finds problems on this host and in an ``sf_dir``, and suggests fixes. Read-only."""

from __future__ import annotations

import importlib.metadata
import os
import re
import shutil
import stat
import subprocess
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from questdb_sf import _engine, _jvm, _side_files, _times, slots
from questdb_sf.errors import SetupError

OK = "ok"
WARNING = "warning"
ACTION = "action"

_MIN_FREE_BYTES = 1 << 30  # default of sf_min_free_bytes
_NETWORK = re.compile(r"nfs\d?|cifs|smb\d|smbfs|afs|ceph|lustre|9p|beegfs|glusterfs|gpfs|fuse\..*")
_TEMPORARY = ("tmpfs", "ramfs", "overlay", "overlayfs")
_MINUTES_UNADOPTED = 5
_MARKER = ".questdb-sf"
_LEAST_JAVA = 17
_ESCAPED = re.compile(r"\\(.)")
_MEANT = {"n": "\n", "r": "\r"}
_SPARK = re.compile(r"3\.5\.|4\.")


@dataclass(frozen=True)
class Finding:
    """The result of one check.

    :param level: ``ok``, ``warning`` or ``action``
    :param about: the slot, directory or component checked
    :param what: its condition
    :param todo: the suggested fix, if any
    """

    level: str
    about: str
    what: str
    todo: str = ""


@dataclass
class Diagnosis:
    """The state of an ``sf_dir``.

    :param sf_dir: its absolute path
    :param file_system: the type of its file system
    :param free_bytes: free space there
    :param slots: number of slots
    :param unacked_frames: unacknowledged frames, excluding quarantined slots
    :param unreadable_slots: slots that cannot be read; their frames are not counted
    :param findings: the results of the checks
    """

    sf_dir: str
    file_system: str
    free_bytes: int
    slots: int
    unacked_frames: int
    unreadable_slots: int
    findings: list[Finding] = field(default_factory=list)

    @property
    def needs_action(self) -> bool:
        """Whether an operator has to do something."""
        return any(f.level == ACTION for f in self.findings)

    def to_json(self) -> dict[str, Any]:
        """The form that ``questdb-sf doctor --json`` prints."""
        return asdict(self)


def examine(sf_dir: str | os.PathLike[str]) -> Diagnosis:
    """Checks a directory and every slot in it.

    :param sf_dir: the directory that the option ``sf_dir`` names
    :raises ~questdb_sf.slots.SlotUnreadable: if it cannot be read, or is not an ``sf_dir``
    """
    root = Path(sf_dir).resolve()
    reports = slots.list_slots(root)
    if not (root / _MARKER).exists():
        foreign = [r.slot for r in reports if r.segments]
        hint = (
            f"; {foreign[0]} in it is another program's slot, which `questdb-sf slots list` shows"
            if foreign
            else sf_dir_hint(root) or "; give the directory that the option sf_dir names"
        )
        raise slots.SlotUnreadable(f"{root} is not an sf_dir: it has no {_MARKER}{hint}")
    live = [r for r in reports if not _is_quarantined(r)]
    diagnosis = Diagnosis(
        sf_dir=str(root),
        file_system=file_system(root),
        free_bytes=shutil.disk_usage(root).free,
        slots=len(reports),
        unacked_frames=sum(r.waiting for r in live),
        unreadable_slots=sum(r.verdict == slots.UNREADABLE for r in reports),
    )
    diagnosis.findings += _directory_findings(root, diagnosis)
    diagnosis.findings += _access_findings(root)
    for report in reports:
        diagnosis.findings += _slot_findings(root / report.slot, report)
    diagnosis.findings += _rejected(root)
    return diagnosis


def environment() -> list[Finding]:
    """Checks that Java, pyspark and the jars are installed."""
    return [_java(), _pyspark(), _jar("engine", _jvm.jar_path), _jar("sink", _sink_jar)]


def _java() -> Finding:
    try:
        java = _engine.java()
    except SetupError as error:
        return Finding(WARNING, "Java", "not found", error.message)
    done = subprocess.run([java, "-version"], capture_output=True, text=True, check=False)
    said = re.search(r'version "(\d+)(?:\.(\d+))?[^"]*"', done.stderr)
    version = said[0].split('"')[1] if said else "of an unknown version"
    major = int(said[1]) if said else 0
    if major < _LEAST_JAVA:
        todo = f"install Java {_LEAST_JAVA} or later, and set JAVA_HOME to it"
        return Finding(ACTION, "Java", f"{java} is {version}", todo)
    return Finding(OK, "Java", f"{version}, {java}")


def _pyspark() -> Finding:
    try:
        version = importlib.metadata.version("pyspark")
    except importlib.metadata.PackageNotFoundError:
        todo = "pip install 'questdb-sf[spark]', unless Spark is installed in another way"
        return Finding(WARNING, "pyspark", "is not installed in this Python", todo)
    if not _SPARK.match(version):
        todo = "install one of 3.5 to 4"
        return Finding(ACTION, "pyspark", f"{version} does not run with this version", todo)
    return Finding(OK, "pyspark", version)


def sf_dir_hint(directory: str | os.PathLike[str]) -> str:
    """``"; did you mean PATH?"`` if an ``sf_dir`` is one level above or below, otherwise an empty string.

    :param directory: a path that was given as an ``sf_dir``
    """
    root = Path(directory).resolve()
    near = [path for path in (*root.glob("*"), root.parent) if os.access(path / _MARKER, os.F_OK)]
    return f"; did you mean {near[0]}?" if near else ""


def _sink_jar() -> Path:
    from questdb_sf.spark import jar_path

    return jar_path()


def _jar(name: str, path: Callable[[], Path]) -> Finding:
    try:
        return Finding(OK, f"jar of the {name}", str(path()))
    except SetupError as error:
        return Finding(ACTION, f"jar of the {name}", "is missing", error.message)


def file_system(path: Path) -> str:
    """Kind of the file system that holds a path, as /proc/mounts says; "unknown" elsewhere."""
    try:
        mounts = [line.split() for line in Path("/proc/mounts").read_text().splitlines()]
    except OSError:
        return "unknown"
    above = [m for m in mounts if path.is_relative_to(m[1].encode().decode("unicode_escape"))]
    return max(above, key=lambda m: len(m[1]))[2] if above else "unknown"


def _directory_findings(root: Path, diagnosis: Diagnosis) -> list[Finding]:
    found = []
    about = str(root)
    kind = diagnosis.file_system
    if _NETWORK.fullmatch(kind):
        found.append(
            Finding(
                ACTION,
                about,
                f"it is on a network file system ({kind})",
                "use a local disk for sf_dir",
            )
        )
    elif kind in _TEMPORARY:
        found.append(
            Finding(
                WARNING,
                about,
                f"it is on {kind}, which does not outlive this host or container",
                "use a disk that does for sf_dir",
            )
        )
    if diagnosis.free_bytes < _MIN_FREE_BYTES:
        found.append(
            Finding(
                ACTION,
                about,
                f"{diagnosis.free_bytes >> 20} MiB are free; below sf_min_free_bytes (default 1g) no segment is made",
                "make room, or bring the server back so that slots empty",
            )
        )
    return found


def _access_findings(root: Path) -> list[Finding]:
    if not root.stat().st_mode & stat.S_IROTH:
        return []
    what = "every user of the host can read it, and rows are in it"
    return [Finding(WARNING, str(root), what, f"chmod o= {root}")]


def _slot_findings(slot: Path, report: slots.SlotReport) -> list[Finding]:
    name = report.slot
    waiting = report.waiting
    if report.verdict == slots.UNREADABLE:
        todo = "run this as the application's user or as root; move anything that is not part of a slot out of sf_dir"
        return [Finding(ACTION, name, f"cannot be looked at: {report.reason}", todo)]
    if _is_quarantined(report):
        return [
            Finding(
                WARNING,
                name,
                f"is set aside; {waiting} frames in it will not be sent",
                f"questdb-sf slots extract {slot} FILE, then delete it",
            )
        ]
    if report.held:
        return [_in_use(slot, report)]
    if report.newer and (waiting or report.verdict == slots.REFUSED):
        what = f"is of a newer format ({report.newer}) and is not sent; {waiting} frames in it wait"
        todo = f"drain it with the program that wrote it; questdb-sf slots extract {slot} FILE saves its rows"
        return [Finding(ACTION, name, what, todo)]
    if report.verdict == slots.REFUSED:
        todo = f"questdb-sf slots extract {slot} FILE, then questdb-sf slots repair {slot}"
        return [Finding(ACTION, name, f"is refused: {report.reason}", todo)]
    if report.failed is not None:
        return [
            Finding(
                ACTION,
                name,
                f"was given up with {waiting} frames: {report.failed or '(no reason given)'}",
                f"fix the cause, then questdb-sf slots clear-failed {slot}",
            )
        ]
    if not waiting:
        return [*_missing(report), Finding(OK, name, "holds nothing that waits")]
    return [*_missing(report), _waiting(slot, report, waiting)]


def _in_use(slot: Path, report: slots.SlotReport) -> Finding:
    """Describes a slot in use, including any outage that its process recorded."""
    use = f"is in use by PID {report.pid or '?'}; {report.waiting} frames wait"
    outage = _properties(slot / ".outage")
    if not outage:
        return Finding(OK, report.slot, use)
    server = outage.get("host", "?")
    todo = f"bring {server} back (questdb-sf check {server}): the rows wait in the slot until it takes them"
    return Finding(ACTION, report.slot, f"{use}, {_describe_outage(outage)}", todo)


def _describe_outage(outage: dict[str, str]) -> str:
    """Formats the content of an ``.outage`` file."""
    now = datetime.now(timezone.utc)
    waits = _times.ago(outage.get("waiting_since"), now)
    since = _times.clock(outage.get("since"))
    attempts = outage.get("attempts", "0")
    tried = "" if attempts == "0" else f", {attempts} attempts"
    state = outage.get("state", "?").lower().replace("ok", "connected, no acknowledgement")
    return (
        f"the oldest for {waits}: {state}, server {outage.get('host', '?')}, since {since}{tried}: "
        f"{outage.get('cause', '?')} (noted at {_times.clock(outage.get('noted_at'))})"
    )


def _missing(report: slots.SlotReport) -> list[Finding]:
    todo = (
        "compare the rows in QuestDB with their source: nobody knows whether these frames arrived"
    )
    return [Finding(WARNING, report.slot, str(frames), todo) for frames in report.missing]


def _waiting(slot: Path, report: slots.SlotReport, waiting: int) -> Finding:
    target = _properties(slot / ".target")
    minutes = (time.time() - max(p.stat().st_mtime for p in slot.glob("*.sfa"))) / 60
    what = (
        f"{waiting} frames wait and nobody holds the slot; last written {minutes:.0f} minutes ago"
    )
    drain = f"questdb-sf slots drain {slot} with a connect string in QDB_CLIENT_CONF"
    if not target:
        return Finding(
            ACTION,
            report.slot,
            what + "; it does not say for which server (no .target)",
            f"{drain}, and --any-target",
        )
    what += f"; for {target.get('hosts', '?')} (user {target.get('user', '?')})"
    if error := _side_files.read_text(slot / ".last_error"):
        what += f"; last error: {error}"
    if outage := _properties(slot / ".outage"):
        what += f"; its process noted {_describe_outage(outage)}"
    level = ACTION if minutes >= _MINUTES_UNADOPTED else WARNING
    return Finding(
        level,
        report.slot,
        what,
        f"start a query with this sf_dir, sender_id and server on this host, or {drain}",
    )


def _rejected(root: Path) -> list[Finding]:
    kept = sorted((root / ".rejected").glob("*.qwp"))
    if not kept:
        return []
    return [
        Finding(
            WARNING,
            ".rejected",
            f"{len(kept)} frames that the server refused are kept here, the reason beside each",
            f"questdb-sf dlq list {root}; when the cause is fixed, questdb-sf dlq replay {root} --to HOST:PORT",
        )
    ]


def _is_quarantined(report: slots.SlotReport) -> bool:
    return ".unreplayable-" in report.slot


def _properties(path: Path) -> dict[str, str]:
    text = _side_files.read_text(path) or ""
    pairs = (line.split("=", 1) for line in text.splitlines() if "=" in line)
    return {key: _ESCAPED.sub(lambda m: _MEANT.get(m[1], m[1]), value) for key, value in pairs}
