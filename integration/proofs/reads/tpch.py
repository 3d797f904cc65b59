"""TPC-H through the catalog and from Parquet. Its data and queries come from ``tools/requirements-reads.txt``."""

from __future__ import annotations

import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from integration.proofs.reads.packages import duckdb_with
from integration.proofs.reads.sources import CATALOG
from integration.proofs.reads.trial import THREADS, new_session, reason
from tests.harness.database import QuestDb

TABLES = 8
QUERIES = 22
SCALE = "0.01"


def run(spark: Any, server: QuestDb, work: Path, say: Callable[[str], None]) -> tuple[int, int]:
    """Returns how many tables were loaded, and how many queries have Parquet's answer in New York."""
    command = [Path(sys.executable).with_name("tpchgen-cli"), "parquet", "--scale-factor", SCALE]
    subprocess.run([*command, "--output-dir", work], check=True, capture_output=True)
    parquet = new_session(spark, server)
    questdb = new_session(spark, server)

    def load(file: Path) -> bool:
        table, select = f"{CATALOG}.{file.stem}", f"SELECT * FROM parquet.`{file}`"
        given = parquet.sql(select)
        given.createOrReplaceTempView(file.stem)
        try:
            parquet.sql(f"CREATE TABLE {table} AS {select}")
            found = parquet.table(table)
            shapes = [(frame.count(), frame.dtypes) for frame in (found, given)]
        except Exception as error:
            say(f"TPC-H table {file.stem}: {reason(error)}")
            return False
        if shapes[0] != shapes[1]:
            say(f"TPC-H table {file.stem}: {shapes[0]}, not {shapes[1]}")
        return shapes[0] == shapes[1]

    def compare(number: int, query: str) -> bool:
        expected = Counter(parquet.sql(query).collect())
        try:
            found = Counter(questdb.sql(query).collect())
        except Exception as error:
            say(f"TPC-H query {number}: {reason(error)}")
            return False
        if found != expected:
            wrong, lost = list(found - expected)[:1], list(expected - found)[:1]
            say(f"TPC-H query {number}: first wrong {wrong}, first lost {lost}")
        return found == expected

    with ThreadPoolExecutor(THREADS) as pool:
        loaded = sum(pool.map(load, sorted(work.glob("*.parquet"))))
        questdb.sql(f"USE {CATALOG}")
        return loaded, sum(pool.map(lambda query: compare(*query), _queries()))


def _queries() -> list[tuple[int, str]]:
    with duckdb_with("tpch") as connection:
        return connection.sql("SELECT query_nr, query FROM tpch_queries()").fetchall()
