"""Fixtures specific to this suite. Servers and Spark come from :mod:`tests.harness.fixtures`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest


@pytest.fixture
def session(request: pytest.FixtureRequest) -> Callable[[], Any]:
    """Returns a function that starts Spark on first use."""
    return lambda: request.getfixturevalue("spark")
