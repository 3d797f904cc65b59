"""Bad rows as 3535b3ed treated them: errors.py ADDR DIRECTORY. Never adapt it to a later release."""

import json
import sys

import pyarrow as pa

from questdb_sf import DataError, Micros, Sender, TableError

addr, directory = sys.argv[1:]
plain = f"ws::addr={addr};"
stored = f"{plain}sf_dir={directory}/sf;sf_min_free_bytes=0;"
seen = {}


def refusal(write, *arguments, **keywords):
    try:
        write(*arguments, **keywords)
    except DataError as error:
        return ["DataError", error.code.value, error.rows_written]
    except TableError as error:
        return ["TableError", error.code.value, error.rows_written]
    return None


with Sender(stored) as sender:
    sender.row("bytes", columns={"n": 1}, at=Micros(0))
    seen["too large"] = refusal(sender.row, "bytes", columns={"n": 300}, at=Micros(1))
    text = pa.table({"n": ["a"], "ts": pa.array([1], pa.timestamp("us"))})
    seen["text"] = refusal(sender.write, text, table="bytes", timestamp="ts")
    sender.row("bytes", columns={"n": 2}, at=Micros(2))
    seen["went on"] = [sender.drain(60), sender.counters().rows_dropped]

with Sender(f"{stored}on_schema_error=halt;", on_error=print) as sender:
    seen["halt"] = refusal(sender.row, "bytes", columns={"n": 300}, at=Micros(1))

with Sender(stored, on_error=print) as sender:
    seen["no key"] = refusal(sender.row, "keyed", columns={"n": 9}, at=Micros(9))
    times = pa.array(range(3), pa.timestamp("us"))
    rows = pa.table({"site": [None, "a", None], "n": range(3), "ts": times})
    sender.write(rows, table="keyed", timestamp="ts", symbols=["site"])
    seen["null keys"] = sender.drain(60)
print(json.dumps(seen))
