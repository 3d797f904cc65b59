"""Writes a pandas frame with `Sender`, and then corrects one of its rows. Needs the extra `[sender]`."""

import os

import pandas as pd

from questdb_sf import Sender

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
weather = pd.DataFrame(
    {"city": pd.Categorical(["Lyon", "Nice"] * 12), "degrees": [n / 2 for n in range(24)]},
    index=pd.date_range("2026-01-01", periods=24, freq="h", tz="UTC", name="measured"),
)

with Sender.from_conf(f"ws::addr={addr};") as sender:
    sender.write(
        weather, table="weather", timestamp="measured", create_table=True, dedup_keys=["city"]
    )
    # It has the first row's time and city, so it replaces that row.
    sender.row("weather", symbols={"city": "Lyon"}, columns={"degrees": -3.0}, at=weather.index[0])
    if not sender.drain(timeout=60):
        raise SystemExit(f"the server has not acknowledged the rows: {sender.state.cause}")
    print(sender.counters().rows_written, "rows written to weather")
