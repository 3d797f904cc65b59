"""Carries the appends of a release to today's server: the checkpoint, the markers and the tables' transactions.

Markers are compared with the server's log and clock, so a copy of their rows would not do. :func:`restore` repeats
each step in its recorded order, and gives it the present time. Apart from times, only the tables' ids change.
The connector's ledger stays as it is, so it names the server of the recording.
"""

import json
import re
import shutil
import time
from datetime import datetime, timedelta, timezone
from functools import partial

from tests.compat import database
from tests.compat.writer import BATCH_ROWS

MARKER_TABLES = ("questdb_sf_begun", "questdb_sf_commits")
_TEMPORARY = re.compile(r"(questdb_sf_(?:fenced|append)_)(\d+)(_\w+)")
_PLANNED = re.compile(r'(?<="batchTimestampMs":)\d+')
_SINCE = re.compile(r"^\d{13}$")
_TABLE_ID = 5
"""The position of the target's id among the words of a marker."""
_INSERT_TIME = 13


def save(server, targets, checkpoint, directory):
    """Saves what a kill at this moment leaves. Each transaction of a target must have one batch of rows."""
    if checkpoint:
        shutil.copytree(
            checkpoint, directory / "checkpoint", ignore=shutil.ignore_patterns(".*.tmp*")
        )
    tables = {}
    for name in (*targets, *MARKER_TABLES, *temporary_tables(server)):
        server.await_applied(name)
        rows = server.sql(f"SELECT * FROM {name}")
        if name in targets or "_append_" in name:
            log = server.sql(f"SELECT timestamp::LONG FROM wal_transactions('{name}')")
            times = [micros for (micros,) in log] if name in targets else log[-1]
            assert len(rows) == BATCH_ROWS * len(times), (name, rows, log)
            steps = [[at, rows[n * BATCH_ROWS :][:BATCH_ROWS]] for n, at in enumerate(times)]
            kind = "transactions"
        else:
            steps = [[_micros(row[-1]), row[:-1]] for row in rows if row[3] in targets]
            kind = "markers"
        ((number,),) = server.sql(f"SELECT id FROM tables() WHERE table_name = '{name}'")
        ddl = server.sql(f"SHOW CREATE TABLE {name}")[0][0]
        tables[name] = {"ddl": ddl, "id": number, kind: steps}
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "tables.json").write_text(json.dumps(tables, ensure_ascii=False) + "\n", "utf-8")


def temporary_tables(server):
    """The names of the fences and the staging tables."""
    return [name for name in database.names(server, "questdb_sf_") if _TEMPORARY.fullmatch(name)]


def restore(server, directory, age=timedelta(), markers=True, readers=False):
    """Creates the tables, and changes the times in the checkpoint of this copy.

    :param age: how long ago it all happened; the server's log has the present time nevertheless
    :param markers: whether the marker tables get their rows
    :param readers: whether the server still shows the driver's last read of a staging table
    """

    def now():
        return time.time_ns() // 1000 - age // timedelta(microseconds=1)

    text = (directory / "tables.json").read_text("utf-8")
    tables = json.loads(_TEMPORARY.sub(rf"\g<1>{now() // 1_000_000}\g<3>", text))
    ids = {}

    def mark(table, stream, batch, attempt, target, detail):
        words = detail.split(" ")
        words[_TABLE_ID] = ids.get(int(words[_TABLE_ID], 36), words[_TABLE_ID])
        if words[0] == "staged":
            if readers:
                (staging,) = (name for name in tables if name.startswith("questdb_sf_append_"))
                server.await_applied(staging)
                server.sql(f"SELECT * FROM {staging}")
            words[_INSERT_TIME] = str(now())
        database.insert(server, table, [[stream, batch, attempt, target, " ".join(words), now()]])

    def stamp(file, pattern):
        file.write_text(pattern.sub(str(now() // 1000), file.read_text()))

    steps = []
    for name, table in tables.items():
        server.sql(table["ddl"])
        ids[table["id"]] = _base_36(database.place(server, name)[0])
        for at, rows in table.get("transactions", ()):
            steps.append((at, partial(database.insert, server, name, rows)))
        for at, row in table.get("markers", ()) if markers else ():
            steps.append((at, partial(mark, name, *row)))
    for files, pattern in (("questdb-sf/markers-since", _SINCE), ("offsets/*", _PLANNED)):
        for file in directory.glob(f"checkpoint/{files}"):
            if millis := pattern.search(file.read_text()):
                steps.append((int(millis[0]) * 1000, partial(stamp, file, pattern)))
    for _, step in sorted(steps, key=lambda one: one[0]):
        step()


def _micros(text):
    moment = datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%f%z")
    return (moment - datetime.fromtimestamp(0, timezone.utc)) // timedelta(microseconds=1)


def _base_36(number):
    rest, digit = divmod(number, 36)
    return (_base_36(rest) if rest else "") + "0123456789abcdefghijklmnopqrstuvwxyz"[digit]
