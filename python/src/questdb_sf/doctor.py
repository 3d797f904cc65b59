"""``questdb-sf doctor``: finds problems on this host, in an ``sf_dir`` and on the way to a server. Read-only."""

from __future__ import annotations

import importlib.metadata
import os
import re
import shutil
import stat
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from questdb_sf import _platform, frames, slots
from questdb_sf._engine import commands, hadoop, jar
from questdb_sf._engine.jar import MIN_JAVA
from questdb_sf._platform import quoted
from questdb_sf._text import times
from questdb_sf.errors import ErrorCode, SetupError
from questdb_sf.slots import _obstacles, _side_files

OK = "ok"
WARNING = "warning"
ACTION = "action"

_MIN_FREE_BYTES = 1 << 30  # default of sf_min_free_bytes
_NETWORK = re.compile(r"nfs\d?|cifs|smb\d|smbfs|afs|ceph|lustre|9p|beegfs|glusterfs|gpfs|fuse\..*")
_TEMPORARY = ("tmpfs", "ramfs", "overlay", "overlayfs")
_MINUTES_UNADOPTED = 5
_MARKER = ".questdb-sf"
_NOTE_SECONDS = 120  # a process that still waits renews its note more often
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
    :param unreadable_slots: slots that are unreadable or refused; their frames are not counted
    :param findings: the results of the checks
    :param unacked_rows: the rows in ``unacked_frames``
    """

    sf_dir: str
    file_system: str
    free_bytes: int
    slots: int
    unacked_frames: int
    unreadable_slots: int
    findings: list[Finding] = field(default_factory=list)
    unacked_rows: int = 0

    @property
    def needs_action(self) -> bool:
        """Whether an operator has to do something."""
        return any(f.level == ACTION for f in self.findings)

    def to_json(self) -> dict[str, Any]:
        """The form that ``questdb-sf doctor --json`` prints.

        Example::

            print(json.dumps(examine("/var/lib/sf").to_json()))
        """
        return asdict(self)


def examine(sf_dir: str | os.PathLike[str]) -> Diagnosis:
    """Checks a directory and every slot in it.

    Example::

        print(examine("/var/lib/sf").to_json())

    :param sf_dir: the directory that the option ``sf_dir`` names
    :raises ~questdb_sf.slots.SlotUnreadable: if it cannot be read, or is not an ``sf_dir``
    """
    root = Path(sf_dir).resolve()
    reports = slots.list_slots(root)
    # Other clients leave no marker.
    if not (root / _MARKER).exists() and not any(r.segments for r in reports):
        hint = sf_dir_hint(root) or "; pass the value of the sf_dir option"
        raise slots.SlotUnreadable(f"{root} is not an sf_dir: it has no {_MARKER}{hint}")
    live = [r for r in reports if not _is_quarantined(r)]
    diagnosis = Diagnosis(
        sf_dir=str(root),
        file_system=file_system(root),
        free_bytes=shutil.disk_usage(root).free,
        slots=len(reports),
        unacked_frames=sum(r.waiting for r in live if r.countable),
        unreadable_slots=sum(not r.countable for r in reports),
    )
    diagnosis.findings += _directory_findings(root, diagnosis)
    for report in reports:
        rows = _pending_rows(root / report.slot, report)
        diagnosis.unacked_rows += 0 if _is_quarantined(report) else rows
        pending = f"{rows} rows in {report.waiting} frames"
        diagnosis.findings += _slot_findings(root / report.slot, report, pending)
    diagnosis.findings += _rejected(root)
    return diagnosis


def _pending_rows(slot: Path, report: slots.SlotReport) -> int:
    """Counts the rows of the unacknowledged frames, with one segment in memory at a time."""
    rows = 0
    for segment in report.segments if report.countable else []:
        if segment.last_fsn <= report.acked_fsn:
            continue
        for frame in slots.scan(slot / segment.file).content:
            if frame.fsn is not None and report.acked_fsn < frame.fsn <= report.published_fsn:
                with suppress(frames.MalformedMessage):  # no server would take a row from it
                    rows += frames.count_rows(frame.payload)
    return rows


def server(addr: str) -> list[Finding]:
    """Connects to a server as a sender does, and sends no row.

    Example::

        for finding in server("localhost:9000"):
            print(finding)

    :param addr: ``host:port``, a connect string, or ``-`` for the one in ``QDB_CLIENT_CONF``
    """
    found = commands.check(commands.connect_string(addr))["findings"]
    levels = {"ok": OK, "warning": WARNING}
    return [
        Finding(levels.get(one["level"], ACTION), one["about"], one["what"], one["todo"] or "")
        for one in found
    ]


def outages() -> list[Finding]:
    """Finds the processes of this user on this host whose rows wait for a server. Root sees all users'.

    Example::

        for finding in outages():
            print(finding)
    """
    found = []
    for directory in _platform.temporary_directories():
        for path in sorted(directory.glob("questdb-sf-*.outage")):
            with suppress(OSError, KeyError, ValueError):  # it has ended, or is being written
                status, note = path.lstat(), _side_files.properties(path)
                ended = _platform.is_running(pid := int(note["pid"])) is False
                fresh = time.time() - status.st_mtime < _NOTE_SECONDS
                if fresh and not ended and _platform.user() in (None, 0, status.st_uid):
                    what = f"{note['waiting']} pending, {_describe_outage(note)}"
                    found.append(Finding(ACTION, f"PID {pid}", what, _outage_advice(note)))
    return found


def environment() -> list[Finding]:
    """Checks that Java, pyspark and the jars are installed, and on Windows Hadoop's native files.

    Example::

        for finding in environment():
            print(finding)
    """
    found = [_java(), _pyspark(), _jar("engine", jar.jar_path), _jar("sink", _sink_jar)]
    return [*found, _winutils()] if _platform.WINDOWS else found


def _winutils() -> Finding:
    if not (missing := hadoop.missing()):
        return Finding(OK, hadoop.WINUTILS, f"is in {Path(os.environ['HADOOP_HOME'], 'bin')}")
    what = (
        f"cannot find {' and '.join(missing)}. On Windows, Spark itself needs winutils.exe and hadoop.dll for a "
        "stream's checkpoint, and winutils.exe for spark.jars. Batch writes, reads, dead letters, Sender, the "
        "commands and the pytest fixtures need neither"
    )
    todo = (
        f"for streams, put both files, built for {_hadoop_release()}, into a folder such as C:\\hadoop\\bin, "
        "set HADOOP_HOME to C:\\hadoop, and add C:\\hadoop\\bin to PATH"
    )
    return Finding(WARNING, hadoop.WINUTILS, what, todo)


def _hadoop_release() -> str:
    with suppress(SetupError):
        for file in commands.spark_jars().glob("hadoop-client-api-*.jar"):
            return f"Hadoop {file.stem.removeprefix('hadoop-client-api-')}"
    return "the Hadoop of your Spark"


def _java() -> Finding:
    try:
        java = commands.java()
    except SetupError as error:
        return Finding(WARNING, "Java", "not found", error.message)
    result = subprocess.run(
        [java, "-version"], capture_output=True, text=True, errors="replace", check=False
    )
    match = re.search(r'version "(\d+)(?:\.(\d+))?[^"]*"', result.stderr)
    version = match[0].split('"')[1] if match else "of an unknown version"
    major = int(match[1]) if match else 0
    if major < MIN_JAVA:
        todo = f"install Java {MIN_JAVA} or later, and set JAVA_HOME to it"
        return Finding(ACTION, "Java", f"{java} is {version}", todo)
    return Finding(OK, "Java", f"{version}, {java}")


def _pyspark() -> Finding:
    try:
        version = importlib.metadata.version("pyspark")
    except importlib.metadata.PackageNotFoundError:
        todo = "pip install 'pyspark>=3.5,<5', unless Spark is installed separately"
        return Finding(WARNING, "pyspark", "is not installed in this environment", todo)
    if not _SPARK.match(version):
        todo = "install pyspark 3.5 or 4.x"
        return Finding(ACTION, "pyspark", f"{version} is not supported", todo)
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


def _directory_findings(root: Path, diagnosis: Diagnosis) -> Iterator[Finding]:
    about, kind = str(root), diagnosis.file_system
    if _NETWORK.fullmatch(kind):
        what = f"is on a network file system ({kind})"
        yield Finding(ACTION, about, what, "use a local disk for sf_dir")
    elif kind in _TEMPORARY:
        what = f"is on {kind}, which does not outlive this host or container"
        yield Finding(WARNING, about, what, "use a persistent disk for sf_dir")
    if diagnosis.free_bytes < _MIN_FREE_BYTES:
        what = f"only {diagnosis.free_bytes >> 20} MiB free; no segment is created below sf_min_free_bytes (default 1g)"
        yield Finding(ACTION, about, what, "free some space, or restore the server so slots drain")
    if root.stat().st_mode & stat.S_IROTH:
        yield Finding(WARNING, about, "contains rows and is world-readable", f"chmod o= {root}")


def _slot_findings(slot: Path, report: slots.SlotReport, pending: str) -> list[Finding]:
    name = report.slot
    waiting = report.waiting
    pending = pending if report.countable else "frames"
    if report.verdict == slots.UNREADABLE:
        todo = "run this as the application's user or as root; move anything that is not part of a slot out of sf_dir"
        return [Finding(ACTION, name, f"cannot be read: {report.reason}", todo)]
    if _is_quarantined(report):
        what = f"is quarantined; its {pending} will not be sent"
        todo = f"questdb-sf slots extract {quoted(slot)} FILE saves its readable rows; keep it until you have all"
        return [Finding(WARNING, name, what, todo)]
    if (
        report.countable
        and waiting
        and not report.newer
        and (unfit := _unfit(slot, report, pending))
    ):
        return [*_missing(report), unfit]
    if report.held:
        return [_in_use(slot, report, pending)]
    if (
        waiting
        and report.failed is None
        and report.countable
        and _side_files.holder(slot)[0] is None
    ):
        what = f"{pending} pending; whether a process holds the slot is unknown on this system"
        todo = f"see whether one has it open: lsof {quoted(slot / '.lock')}"
        return [*_missing(report), Finding(WARNING, name, what, todo)]
    if report.newer and (waiting or report.verdict == slots.REFUSED):
        what = f"has a newer format ({report.newer}) and cannot be sent; {pending} pending"
        todo = f"drain it with the program that wrote it; questdb-sf slots extract {quoted(slot)} FILE saves its rows"
        return [Finding(ACTION, name, what, todo)]
    if report.verdict == slots.REFUSED:
        todo = f"questdb-sf slots extract {quoted(slot)} FILE, then questdb-sf slots repair {quoted(slot)}"
        return [Finding(ACTION, name, f"is refused: {report.reason}", todo)]
    if report.failed is not None:
        what = f"failed with {pending} pending: {report.failed or '(no reason given)'}"
        todo = f"fix the cause, then questdb-sf slots clear-failed {quoted(slot)}"
        return [Finding(ACTION, name, what, todo)]
    if waiting and report.verdict == slots.BLOCKED and not _obstacles.halt(slot):
        what, _, todo = str(report.reason).rpartition("; ")
        return [*_missing(report), Finding(ACTION, name, f"is blocked: {what}", todo)]
    if not waiting:
        return [*_missing(report), Finding(OK, name, "has no pending frames")]
    return [*_missing(report), _waiting(slot, report, pending)]


def _unfit(slot: Path, report: slots.SlotReport, pending: str) -> Finding | None:
    """Describes a slot that is halted by rows which do not fit their table."""
    error = report.failed or _side_files.read_text(slot / ".last_error") or ""
    if ErrorCode.TABLE_MISMATCH.value not in error:
        return None
    what = f"is halted with {pending} pending, by rows that do not fit their table: {error}"
    stop = f"stop PID {report.pid or '?'}, which holds the slot; " if report.held else ""
    drain = f"questdb-sf slots drain {quoted(slot)}"
    todo = (
        f"{stop}with a connect string in QDB_CLIENT_CONF, either fix the table and run `{drain}`, or run "
        f"`{drain} --dead-letters`, which moves those rows to {slot.parent / '.rejected'} and sends the others"
    )
    return Finding(ACTION, report.slot, what, todo)


def _in_use(slot: Path, report: slots.SlotReport, pending: str) -> Finding:
    """Describes a slot in use, including any outage that its process recorded."""
    use = f"is in use by PID {report.pid or '?'}; {pending} pending"
    if (owner := slot / _side_files.OWNER_DIRECTORY).exists():
        what = f"is locked by a Node.js client; {pending} pending"
        return Finding(WARNING, report.slot, what, f"if that client has ended, remove {owner}")
    outage = _side_files.properties(slot / ".outage")
    if not outage:
        return Finding(OK, report.slot, use)
    todo = f"{_outage_advice(outage)}; the rows stay in the slot until then"
    return Finding(ACTION, report.slot, f"{use}, {_describe_outage(outage)}", todo)


def _outage_advice(outage: dict[str, str]) -> str:
    return f"verify the address and start the server (questdb-sf check {outage.get('host', '?')})"


def _describe_outage(outage: dict[str, str]) -> str:
    """Formats the content of an ``.outage`` file."""
    now = datetime.now(timezone.utc)
    age = times.ago(outage.get("waiting_since"), now)
    since = times.clock(outage.get("since"))
    attempts = outage.get("attempts", "0")
    tried = {"0": "", "1": ", 1 attempt"}.get(attempts, f", {attempts} attempts")
    state = outage.get("state", "?").lower().replace("ok", "connected, no acknowledgement")
    return (
        f"the oldest for {age}: {state}, server {outage.get('host', '?')}, since {since}{tried}: "
        f"{outage.get('cause', '?')} (as of {times.clock(outage.get('noted_at'))})"
    )


def _missing(report: slots.SlotReport) -> list[Finding]:
    todo = "compare the rows in QuestDB with their source: these frames may not have arrived"
    return [Finding(WARNING, report.slot, str(gap), todo) for gap in report.missing]


def _waiting(slot: Path, report: slots.SlotReport, pending: str) -> Finding:
    target = {} if _side_files.is_foreign(slot) else _side_files.properties(slot / ".target")
    minutes = (time.time() - max(p.stat().st_mtime for p in slot.glob("*.sfa"))) / 60
    what = (
        f"{pending} pending and no process holds the slot; last written {minutes:.0f} minutes ago"
    )
    drain = f"questdb-sf slots drain {quoted(slot)} with a connect string in QDB_CLIENT_CONF"
    error = _side_files.read_text(slot / ".last_error")
    last_error = f"; last error: {error}" if error else ""
    if not target:
        what += f"; its server is unknown (no .target for these frames){last_error}"
        return Finding(ACTION, report.slot, what, f"{drain}, and --any-target")
    what += f"; for {target.get('hosts', '?')} (user {target.get('user', '?')}){last_error}"
    if outage := _side_files.properties(slot / ".outage"):
        what += f"; at the last record, frames were pending, {_describe_outage(outage)}"
    level = ACTION if minutes >= _MINUTES_UNADOPTED else WARNING
    todo = f"start a query with this sf_dir, sender_id and server on this host, or {drain}"
    return Finding(level, report.slot, what, todo)


def _rejected(root: Path) -> list[Finding]:
    kept = sorted((root / ".rejected").glob("*.qwp"))
    if not kept:
        return []
    what = f"{len(kept)} frames were rejected or did not fit their table, and were saved here with the reasons"
    place = quoted(root)
    todo = f"questdb-sf dlq list {place}; when the cause is fixed, questdb-sf dlq replay {place} --to HOST:PORT"
    return [Finding(WARNING, ".rejected", what, todo)]


def _is_quarantined(report: slots.SlotReport) -> bool:
    return ".unreplayable-" in report.slot
