"""A sample of the predicates that ``make conformance`` runs with and without pushdown."""

from __future__ import annotations

from typing import Any

import pytest

from tests.harness import predicates
from tests.harness.server import ServerProcess

pytestmark = pytest.mark.nightly


def test_generated_predicates_keep_the_same_rows(spark: Any, server: ServerProcess) -> None:
    predicates.create_tables(server)
    with predicates.views(spark, server):
        predicates.compare(spark, 100, seed=0).assert_same_rows()
