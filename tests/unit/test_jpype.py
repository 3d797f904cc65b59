"""A forked child relies on a private symbol of JPype. Without it the sender only warns, so a test must notice."""

import _ctypes
import sys

import pytest

from questdb_sf.sender import _jvm_fork


def test_this_jpype_has_the_hook_that_marks_the_jvm_as_stopped(caplog):
    pytest.importorskip("jpype")
    _jvm_fork._stopped_marker()
    assert not caplog.records


def test_a_library_without_the_hook_causes_a_warning(caplog, monkeypatch):
    monkeypatch.setitem(sys.modules, "_jpype", _ctypes)
    assert _jvm_fork._stopped_marker()() is None
    assert [record.levelname for record in caplog.records] == ["WARNING"]
    assert "[FORK_UNSAFE]" in caplog.text
