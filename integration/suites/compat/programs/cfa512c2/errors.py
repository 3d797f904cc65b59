"""Mistakes as cfa512c2 treated them: errors.py ADDR DIRECTORY. Never adapt it to a later release."""

import json
import sys
from pathlib import Path

from questdb_sf import Micros, Sender, dead_letters

addr, directory = sys.argv[1:]
plain = f"ws::addr={addr};"
stored = f"{plain}sf_dir={directory}/sf;sf_min_free_bytes=0;"
seen, events = {}, []


def refusal(connect_string, table, n):
    try:
        with Sender(connect_string) as sender:
            sender.row(table, columns={"n": n}, at=Micros(9))
    except Exception as error:
        return [type(error).__name__, error.code.value]
    return None


with Sender(stored, on_error=events.append) as sender:
    for micros, n in enumerate((1, 300, 2)):
        sender.row("bytes", columns={"n": n}, at=Micros(micros))
    seen["went on"] = [sender.drain(60), sender.counters().rows_dropped]
seen["events"] = [[event.policy, event.table, event.rows] for event in events]
seen["letters"] = [letter.tables for letter in dead_letters.find(Path(directory, "sf/.rejected"))]

seen["halt"] = refusal(f"{stored}on_schema_error=halt;", "bytes", 300)
seen["no key"] = refusal(plain, "keyed", 9)
seen["durable"] = refusal(f"{plain}request_durable_ack=on;", "bytes", 9)

with Sender(plain) as sender:
    for n, site in enumerate((None, "a", None)):
        sender.row("keyed", symbols={"site": site}, columns={"n": n}, at=Micros(n))
    seen["null keys"] = sender.drain(60)
print(json.dumps(seen))
