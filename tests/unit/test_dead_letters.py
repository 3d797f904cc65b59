"""Files of dead letters stay readable after a user has corrected them in an editor."""

import json
import os
import tracemalloc
from contextlib import closing

import pytest

from questdb_sf import _platform, cli, dead_letters
from questdb_sf._engine import commands
from questdb_sf.dead_letters import _files, _letter, _objects, _sent, _spill
from questdb_sf.errors import DataError, ErrorCode, StorageError

ROWS = [{"city": "Zürich"}, {"city": "Oslo"}]
LINES = [json.dumps({"table": "t", "row": row}, ensure_ascii=False) for row in ROWS]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("between", ["\n", "\r\n", "\r", "\n\ufeff", "\n\n", "\n  \n"])
def test_encodings_and_blank_lines(tmp_path, encoding, between):
    (tmp_path / "rows.jsonl").write_bytes(between.join(LINES).encode(encoding))
    (letter,) = dead_letters.find(tmp_path)
    assert [line["row"] for line in dead_letters.show(letter)] == ROWS


def test_an_object_is_read_like_a_file(tmp_path):
    fs = pytest.importorskip("pyarrow.fs")
    (tmp_path / "rows.jsonl").write_bytes("\r\n".join(LINES * 20_000).encode("utf-8-sig"))
    file = _objects.ObjectPath("s3", tmp_path / "rows.jsonl", fs.LocalFileSystem())
    assert [text for _, text in _letter.texts(file)] == LINES * 20_000
    assert b"".join(_files.chunks(file)) == (tmp_path / "rows.jsonl").read_bytes()


def test_a_file_whose_rows_were_all_deleted(tmp_path):
    (tmp_path / "rows.jsonl").write_text("\n")
    assert [letter.rows for letter in dead_letters.find(tmp_path)] == [0]


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (f"\n{LINES[0]}".encode("cp1252"), "line 2.*Windows-1252"),
        (LINES[0].encode("utf-32"), "save it as UTF-8"),
        (LINES[0].encode("utf-16"), "UTF-16.*save it as UTF-8"),
        (LINES[1].encode("utf-16-le"), "UTF-16.*save it as UTF-8"),
        (LINES[1].encode("utf-16-be"), "UTF-16.*save it as UTF-8"),
        (json.dumps({"table": "t", "row": {}}, indent=2).encode(), "one line"),
        (b'{"table": 1, "row": {}}', "table"),
        (b'[{"table": "t", "row": {}}]', "row"),
        (b"[" * 100_000, "line 1"),
    ],
    ids=range(9),
)
def test_what_cannot_be_read_is_refused_by_name(tmp_path, content, cause):
    (tmp_path / "rows.jsonl").write_bytes(content)
    with pytest.raises(DataError, match=rf"rows\.jsonl.*{cause}") as refused:
        dead_letters.find(tmp_path)
    assert refused.value.code is ErrorCode.MESSAGE_MALFORMED


def test_a_uri_is_read_or_the_command_that_fetches_it_is_named(tmp_path, capsys):
    place = tmp_path / "dead letters"
    place.mkdir()
    (place / "rows.jsonl").write_text(LINES[1])
    for uri in (place.as_uri(), f"file:{place}"):
        assert [letter.rows for letter in dead_letters.find(uri)] == [1]
    for uri, command in (
        ("hdfs:///dl", "hdfs dfs -get 'hdfs:///dl/*'"),
        ("s3a://key:secret@bucket/dl/", "hadoop fs -get 's3a://key:***@bucket/dl/*'"),
        (f"{tmp_path}/none", f"hadoop fs -get '{tmp_path}/none/*'"),
    ):
        for words in (["list"], ["show"], ["replay", "--to", "127.0.0.1:1"]):
            assert cli.main(["dlq", *words, uri]) == 2
            said = capsys.readouterr().err
            assert command in said and ":secret" not in said


@pytest.mark.parametrize(
    ("words", "code"),
    [
        (["json_rows=data"], "CONFIG_UNKNOWN_KEY"),
        (["json_nulls"], "CONFIG_MISSING"),
        (["nulls_byte=0"], "CONFIG_INVALID_VALUE"),
        (["json_nulls=a", "--option", "json_nulls=b"], "CONFIG_CONFLICT"),
        (["timestamp_unit=s", "--timestamp-unit", "ms"], "CONFIG_CONFLICT"),
    ],
)
def test_a_replay_refuses_an_option_that_it_would_not_apply(tmp_path, capsys, words, code):
    replay = ["dlq", "replay", str(tmp_path), "--json", "--to", "-"]
    assert cli.main([*replay, "--option", *words]) == 2
    assert json.loads(capsys.readouterr().out)["error"]["code"] == code


def test_a_second_replay_at_the_same_time_is_refused(tmp_path):
    held = os.open(tmp_path, os.O_RDONLY)
    assert _platform.try_lock(held)
    with pytest.raises(StorageError) as refused:
        dead_letters.replay(tmp_path, "127.0.0.1:1")
    os.close(held)
    assert refused.value.code is ErrorCode.SLOT_LOCKED
    assert dead_letters.replay(tmp_path, "127.0.0.1:1") == []


def test_a_lease_keeps_a_second_replay_out_until_it_lapses(tmp_path, monkeypatch):
    fs = pytest.importorskip("pyarrow.fs")
    monkeypatch.setattr(_objects, "_BEAT_SECONDS", 0.02)
    folder = _objects.ObjectPath("s3", tmp_path, fs.LocalFileSystem())
    (tmp_path / ".replaying-killed").touch()
    os.utime(tmp_path / ".replaying-killed", (1, 1))
    with _objects.lease(folder) as check:
        with pytest.raises(StorageError, match="another process"), _objects.lease(folder):
            pass
        check()
        monkeypatch.setattr(_objects, "_LEASE_SECONDS", 0)
        with pytest.raises(StorageError, match="could not renew"):
            check()
    assert list(tmp_path.iterdir()) == []


def test_a_corrected_file_keeps_its_place(tmp_path):
    seconds = {"c": "00", "b": "00.001", "a": "00.001002003"}
    for age, (name, second) in enumerate(seconds.items()):
        line = {"at": f"2026-01-01T00:00:{second}Z", "table": "t", "row": {}}
        (tmp_path / f"{name}.jsonl").write_text(json.dumps(line))
        os.utime(tmp_path / f"{name}.jsonl", (9 - age, 9 - age))
    assert [letter.file.stem for letter in dead_letters.find(tmp_path)] == list(seconds)


def test_a_refusal_of_the_store_names_the_object_and_the_right(tmp_path):
    fs = pytest.importorskip("pyarrow.fs")
    with pytest.raises(OSError, match=r"cannot write s3://.*you may write there"):
        _objects.ObjectPath("s3", tmp_path, fs.LocalFileSystem()).write_bytes(b"")


@pytest.mark.parametrize("command", ["list", "show"])
def test_a_file_is_not_read_whole(tmp_path, monkeypatch, command):
    monkeypatch.setattr(_files, "_CHUNK_BYTES", 1 << 16)
    line = json.dumps({"table": "t", "row": {"text": "x" * 50_000}})
    size = (tmp_path / "rows.jsonl").write_text(f"{line}\n" * 100)
    tracemalloc.start()
    try:
        assert cli.main(["dlq", command, str(tmp_path)]) == 0
        assert tracemalloc.get_traced_memory()[1] < size / 2
    finally:
        tracemalloc.stop()


def test_letters_that_have_left_the_memory_keep_their_order(tmp_path, monkeypatch):
    for n in range(11):
        line = {"table": "t", "at": f"2026-01-05T00:00:00.{n:06}Z", "reason": str(n), "row": {}}
        (tmp_path / f"rows-{n * 7 % 11}.jsonl").write_text(json.dumps(line))
    in_memory = dead_letters.find(tmp_path)
    assert [int(letter.reason) for letter in in_memory] == list(range(11))
    monkeypatch.setattr(_spill, "_VALUES_IN_MEMORY", 3)
    monkeypatch.setattr(_spill, "_BYTES_IN_MEMORY", 1)
    assert dead_letters.find(tmp_path) == in_memory


def test_counts_that_have_left_the_memory_still_hold(tmp_path, monkeypatch):
    monkeypatch.setattr(_spill, "_KEYS_IN_MEMORY", 3)
    monkeypatch.setattr(_files, "_CHUNK_BYTES", 7)
    first, retry = (
        [_sent.Entry(f"rows-q-0-0-{attempt}.jsonl", str(n % 8), "text") for n in range(10)]
        for attempt in (1, 2)
    )
    with closing(_sent.Sent(tmp_path)) as sent:
        assert all(map(sent.add, first))
        sent.record(first)
    with closing(_sent.Sent(tmp_path)) as sent:
        assert [sent.has(entry) for entry in first * 2] == [True] * 10 + [False] * 10
        assert [sent.add(entry) for entry in retry * 2] == [False] * 10 + [True] * 10


def test_a_large_object_is_replaced_whole_or_not_at_all(tmp_path, monkeypatch):
    fs = pytest.importorskip("pyarrow.fs")
    monkeypatch.setattr(_objects, "_PART_BYTES", 1)
    file = _objects.ObjectPath("s3", tmp_path / "rows", fs.LocalFileSystem())
    file.replace_with([b"ab", b"c"])
    with pytest.raises(ValueError, match="hex"):
        file.replace_with(map(bytes.fromhex, ["0102", "broken"]))
    assert file.read_bytes() == b"abc"


def test_an_engine_without_memory_is_not_called_too_old():
    said = ["Picked up JAVA_TOOL_OPTIONS: -Dpw=x", "java.lang.OutOfMemoryError: heap", "\tat a.B"]
    assert "report: java.lang.OutOfMemoryError: heap; give" in commands.describe_exit(1, said)
    assert "Java 17" in commands.describe_exit(1, ["\tjava.lang.UnsupportedClassVersionError: a"])
