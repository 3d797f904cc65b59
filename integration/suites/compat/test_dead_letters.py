"""The dead letters of each release are replayed."""

import json
import shutil
import struct

from questdb_sf import cli, dead_letters
from tests.compat import writer
from tests.compat.releases import DATA, RELEASES


def test_dead_letters_are_replayed(server, tmp_path):
    """One replay takes them all, because each release has tables of its own."""
    types = "id LONG, sym SYMBOL, text VARCHAR, eighth DOUBLE"
    for release in RELEASES:
        shutil.copytree(DATA / release / "dead-letters", tmp_path, dirs_exist_ok=True)
        for name, more in (("rows", ", flag INT"), ("frames", "")):
            server.sql(
                f"CREATE TABLE {name}_{release} ({types}{more}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
            )
    outcomes = dead_letters.replay(tmp_path, f"ws::addr={server.addr};sf_min_free_bytes=0;")
    assert len(outcomes) == 3 * len(RELEASES)
    for release in RELEASES:
        rows = [[*writer.row(n), None] for n in (1, 3, 5)]
        server.assert_rows(f"rows_{release}", f"{writer.VALUES}, flag", rows)
        # 82070a7 left out the symbols that its connection had sent before. Such a frame stays, and holds up no other.
        whole = release != "82070a7"
        sent = [*range(5), *(range(10, 15) if whole else ())]
        server.assert_rows(f"frames_{release}", writer.VALUES, map(writer.row, sent))
    left = [one.file for one in outcomes if one.left]
    kept = [(str(one.file), one.tables) for one in dead_letters.find(tmp_path)]
    assert kept == [(file, ["frames_82070a7"]) for file in left]
    assert len(left) == 1


def test_the_operator_names_what_a_line_lacks(server, table, tmp_path, capsys):
    """Lines of 82070a7 do not record the options of their write, and some name no table."""
    other = f"{table}_other"
    for name in (table, other):
        server.sql(f"CREATE TABLE {name} (n LONG, at TIMESTAMP) TIMESTAMP(at) PARTITION BY DAY WAL")
    reasons = ("LIMIT_EXCEEDED: too much", f"VALUE_INVALID: table '{other}', column 'n': no")
    lines = [
        {
            "reason": reason,
            "row_number": n,
            "row": {"n": n, "to": "x", "time": "2024-01-01T00:00:00Z"},
        }
        for n, reason in enumerate(reasons, 1)
    ]
    (tmp_path / "rows-1.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))

    def dlq(command, *more):
        return cli.main(["dlq", command, str(tmp_path), *more]), capsys.readouterr().out

    assert json.loads(dlq("list", "--json")[1])[0]["tables"] == [other]
    status, shown = dlq("show")
    assert (status, "n=1" in shown, "None" in shown) == (0, True, False)

    status, said = dlq("replay", "--json", "--to", server.addr)
    (outcome,) = json.loads(said)
    assert (status, outcome["sent"]) == (1, 0)
    assert "--table " in outcome["left"][0]
    assert "--timestamp " in outcome["left"][1] and "--table-column " in outcome["left"][1]

    named = ("--table", table, "--timestamp", "time", "--table-column", "to")
    assert dlq("replay", "--to", server.addr, *named)[0] == 0
    server.assert_rows(table, "n, at", [[1, "2024-01-01T00:00:00.000000Z"]])
    server.assert_rows(other, "n", [[2]])


def test_a_frame_that_continues_a_dictionary_is_sent_if_it_uses_only_its_own_symbols(
    server, tmp_path
):
    server.sql("CREATE TABLE t (s SYMBOL, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    dictionary = b"\xc8\x01\x01\x03own"  # from id 200, one entry
    for name, symbol in (("own", b"\xc8\x01"), ("earlier", b"\x07")):
        body = dictionary + b"\x01t\x01\x01\x01s\x09\x00" + symbol
        header = struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body))
        (tmp_path / f"{name}.qwp").write_bytes(header + body)
    dead_letters.replay(tmp_path, f"ws::addr={server.addr};sf_min_free_bytes=0;")
    server.assert_rows("t", "s", [["own"]])
    assert [letter.file.stem for letter in dead_letters.find(tmp_path)] == ["earlier"]
