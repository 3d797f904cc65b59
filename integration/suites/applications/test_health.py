"""In each situation, the counters, the tab, its JSON, the progress, the events and the gauge give the same verdict."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

import pytest

from integration.proofs.ui.stage import Stage
from tests.harness.server import ServerProcess
from tests.harness.situations import SITUATIONS

pytestmark = pytest.mark.spark


@pytest.fixture(scope="module")
def stage(
    module_server: ServerProcess, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Stage]:
    with closing(Stage(module_server, tmp_path_factory.mktemp("stage"))) as made:
        yield made


@pytest.mark.parametrize("name", SITUATIONS)
def test_all_surfaces_tell_it_and_its_cure(stage: Stage, name: str) -> None:
    found = stage.play(name)
    assert not found.problems, "\n".join(found.problems)
