"""The programs that tests download are installed once."""

import fcntl

import pytest

from integration.proofs.clusters import software


def test_a_download_keeps_others_out_until_it_is_complete(tmp_path, monkeypatch):
    monkeypatch.setattr(software, "REPOSITORY", tmp_path)
    monkeypatch.setattr(software, "HOME", tmp_path / "downloads")

    def fill(folder):
        with folder.with_suffix(".lock").open("wb") as other, pytest.raises(BlockingIOError):
            fcntl.flock(other, fcntl.LOCK_EX | fcntl.LOCK_NB)
        folder.mkdir()

    folder = software._once("program", 1, fill)
    assert folder.is_dir()
    assert software._once("program", 1, lambda _: pytest.fail("installed twice")) == folder
