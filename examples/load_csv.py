"""Loads a CSV file exactly, or says what is wrong with it and stores nothing.

`questdb-sf manual sources` explains the options of the read.
"""

import csv
import io
import itertools
import os
import re
import tempfile
from pathlib import Path
from urllib.request import urlopen

from pyspark.sql import SparkSession
from pyspark.sql import functions as sf

from questdb_sf.spark import configure, parse_messages

file = Path(tempfile.mkdtemp()) / "trades.csv"
file.write_text(
    "Time,Pair,Price (USD)\n"
    "2026-01-05T09:30:00Z,ETH-USD,2615.54\n"
    "2026-01-05T09:30:00Z,BTC-USD,39269.98\n"
)
typed = ["Time", "Pair", "Price (USD)"]  # any other columns stay text
keys = ["Time", "Pair"]


def refuse(why):
    raise ValueError(f"{file} was not loaded, because {why}")


def checked_line_ends(url):
    """Reads a file strictly, because Spark passes over a stray quote or a wrong encoding."""
    ends, line = set(), ""
    with io.TextIOWrapper(urlopen(url), "utf-8-sig", newline="") as text:
        rows = csv.reader((line := next_line for next_line in text), strict=True)
        try:
            header = next(rows, [])
            if not set(typed) <= set(header):
                refuse(f"its first line is {line!r}; it must name {typed}, with commas")
            for row in itertools.chain([header], rows):
                if row and len(row) != len(header):
                    refuse(f"line {rows.line_num} does not have {len(header)} cells: {line!r}")
                if "\0" in "".join(row):
                    refuse(f"line {rows.line_num} has a zero byte, which Spark may drop")
                # The last line of a row has the row's own end, and not a cell's line break.
                ends.update(re.findall(r"[\r\n]+", line))
        except UnicodeDecodeError:
            refuse("it has another encoding; save it again as UTF-8")
        except csv.Error as error:
            refuse(f"it has a stray or unclosed quote in or before line {rows.line_num}: {error}")
    return ends


spark = configure(SparkSession.builder).getOrCreate()
csv.field_size_limit(2**31 - 1)  # by default, Python refuses a cell of over 128 KiB
# With a schema, Spark only resolves the path, so the file is checked before Spark parses it.
urls = spark.read.csv(str(file), "unread STRING", recursiveFileLookup=True).inputFiles()
if len(urls) != 1:
    refuse(f"Spark finds {len(urls)} files there; name one that does not begin with . or _")
line_ends = checked_line_ends(urls[0]) or {"\n"}
if len(line_ends) > 1:
    refuse(f"it mixes the line ends {line_ends}; save it again with one kind")

cells = spark.read.csv(
    str(file),
    header=True,
    escape='"',  # a quote within quotes is doubled
    multiLine=True,  # a cell within quotes may have line breaks
    lineSep=line_ends.pop(),  # without it, Spark changes the line breaks in a cell
    mode="FAILFAST",
)

# Spark's own types would round numbers and guess dates, so the sink's parser converts the cells.
parsing = {
    "json_column": "typed_cells",
    "json_schema": "Time TIMESTAMP NOT NULL, Pair STRING NOT NULL, `Price (USD)` DOUBLE",
    "timestamp": "Time",
    "column_names": "clean",
}
messages = cells.withColumn("typed_cells", sf.to_json(sf.struct(*typed))).drop(*typed)
parsed = parse_messages(messages, parsing)
if wrong := parsed.where("sf_error IS NOT NULL").select("sf_error", "sf_message").take(3):
    refuse(f"a cell is wrong: {wrong}")
trades = parsed.drop("sf_error", "sf_message")
if repeated := trades.groupBy(keys).count().where("count > 1").take(3):
    refuse(f"rows with equal keys would replace each other: {repeated}")

(
    trades.write.format("questdb-sf")
    .option("addr", os.environ.get("QUESTDB_ADDR", "localhost:9000"))
    .option("table", "csv_trades")
    .option("column_names", "clean")  # Price (USD) becomes Price_USD
    .option("timestamp", "Time")
    .option("symbols", "Pair")
    .option("dedup_keys", ",".join(keys))  # loading the file again changes nothing
    .mode("append")
    .save()
)
print(trades.count(), "rows written to csv_trades")
