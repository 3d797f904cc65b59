"""Carries a table and its recorded types from the server of a release to today's."""

import json

RECORD = "questdb_sf_types"
HOUR_MICROS = 3_600_000_000


def save(server, table, file):
    """Saves the definitions and rows of both tables. No other table may have recorded types."""
    tables = {}
    for name in (table, RECORD):
        columns = [column for column, *_ in server.sql(f"SHOW COLUMNS FROM {name}")]
        rows = [dict(zip(columns, row, strict=True)) for row in server.sql(f"SELECT * FROM {name}")]
        tables[name] = {"ddl": server.sql(f"SHOW CREATE TABLE {name}")[0][0], "rows": rows}
    file.write_text(json.dumps(tables, indent=1, ensure_ascii=False) + "\n", "utf-8")


def restore(server, table, file):
    """Creates both tables. The record changes only where it has the id and directory, which the server chooses."""
    tables = json.loads(file.read_text("utf-8"))
    for saved in tables.values():
        server.sql(saved["ddl"])
    ((number, directory),) = server.sql(
        f"SELECT id, directoryName FROM tables() WHERE table_name = '{table}'"
    )
    for row in tables[RECORD]["rows"]:
        row.update(table_key=number * HOUR_MICROS, table_id=number, table_directory=directory)
    for name, saved in tables.items():
        values = ", ".join(repr(tuple(row.values())) for row in saved["rows"])
        server.sql(f"INSERT INTO {name} VALUES {values}")
        server.assert_count(name, len(saved["rows"]))
