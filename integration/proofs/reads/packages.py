"""Other projects' data and queries, which are taken from their packages at run time."""

from __future__ import annotations

import re
from importlib import resources
from typing import Any
from zipfile import ZipFile

from integration.proofs.clusters import software


def duckdb_with(extension: str) -> Any:
    """Returns a connection to DuckDB with an extension from ``tools/requirements-reads.txt``."""
    import duckdb

    folder = resources.files(f"duckdb_extension_{extension}") / f"extensions/v{duckdb.__version__}"
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    connection.load_extension(str(folder / f"{extension}.duckdb_extension"))
    return connection


def spark_texts(folder: str) -> dict[str, str]:
    """Returns the SQL files below a folder of this Spark's tests, by their paths without ``.sql``."""
    with ZipFile(software.spark_sql_tests()) as jar:
        found = (re.fullmatch(rf"{folder}/(.+)\.sql", name) for name in sorted(jar.namelist()))
        return {file[1]: jar.read(file[0]).decode() for file in found if file}
