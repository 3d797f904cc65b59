"""Bad rows as fb678d5 treated them: errors.py ADDR DIRECTORY. Never adapt it to a later release."""

import json
import sys
from pathlib import Path

import pyarrow as pa

from questdb_sf.errors import DataError, TableError
from questdb_sf.sender import Micros, Sender

addr, directory = sys.argv[1:]
plain = f"ws::addr={addr};"
seen = {}

with Sender(plain) as sender:
    for n, site in enumerate([None, "a", None]):
        sender.row("keyed", symbols={"site": site}, columns={"n": n}, at=Micros(n))
    seen["null keys"] = sender.drain(60)

events = []
with Sender(f"{plain}sf_dir={directory}/sf;sf_min_free_bytes=0;", on_error=events.append) as sender:
    for at, n in enumerate([1, 300, 2]):
        sender.row("bytes", columns={"n": n}, at=Micros(at))
        sender.flush()
    seen["went on"] = [sender.drain(60), sender.counters().rows_dropped]
seen["events"] = [[e.policy, e.table, e.rows, Path(e.dead_letter).parent.name] for e in events]

text = pa.table({"n": ["a"], "ts": pa.array([9], pa.timestamp("us"))})
for name, write in {
    "text in row": lambda sender: sender.row("bytes", columns={"n": "a"}, at=Micros(9)),
    "text in write": lambda sender: sender.write(text, table="bytes", timestamp="ts"),
    "fraction": lambda sender: sender.row("bytes", columns={"n": 0.5}, at=Micros(9)),
    "infinity": lambda sender: sender.row("bytes", columns={"x": float("inf")}, at=Micros(9)),
}.items():
    try:
        with Sender(plain) as sender:
            write(sender)
            sender.drain(60)
    except TableError:
        seen[name] = "TableError"
    except DataError:
        seen[name] = "DataError"
print(json.dumps(seen))
