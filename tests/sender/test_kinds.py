"""The edge values of every column type arrive unchanged through both APIs of the Python sender."""

import pytest

from tests.harness.ways import by_arrow, by_rows, columns_for, create, differences, types_in

APIS = pytest.mark.parametrize(("api", "write"), [("row", by_rows), ("arrow", by_arrow)])


@APIS
def test_into_existing_columns(server, table, api, write):
    columns = columns_for(api)
    create(server, table, columns)
    write(server, table, columns)
    assert differences(server, table, columns) == []


@APIS
def test_into_a_new_table(server, table, api, write):
    columns = columns_for(api, made=True)
    write(server, table, columns)
    assert differences(server, table, columns) == []
    assert types_in(server, table) == {
        name: getattr(kind, api).makes or kind.column for name, kind in columns.items()
    }
