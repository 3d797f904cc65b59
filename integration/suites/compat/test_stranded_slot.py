"""A slot that a release could not deliver drains.

A ``store`` stream started during an outage and committed 20 rows as LONG and text. When the server came back, the table
had INT and UUID, and the slot halted.
"""

from uuid import UUID

from questdb_sf import slot_commands, slots
from tests.compat.releases import copy_of
from tests.compat.writer import START


def test_rows_under_guessed_types_reach_their_table(server, tmp_path):
    server.sql(
        "CREATE TABLE stranded_fb678d5 (n INT, device UUID, ts TIMESTAMP)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, device)"
    )
    slot = copy_of("fb678d5", "stranded", tmp_path)
    assert slots.inspect(slot).waiting == 2
    connect_string = f"ws::addr={server.addr};sf_min_free_bytes=0;"
    assert slot_commands.drain(slot, connect_string, any_target=True) == 0
    rows = ([n, str(UUID(int=n)), START + n] for n in range(20))
    server.assert_rows("stranded_fb678d5", "n, device, ts::LONG", rows)
