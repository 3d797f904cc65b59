"""Every fault of the driver's simulation still matches the source."""

from __future__ import annotations

import pytest

from integration.proofs.selftest.faults import Fault
from integration.proofs.simulate.faults import DRIVER_FAULTS
from tests.harness.reports import REPOSITORY


@pytest.mark.parametrize("fault", DRIVER_FAULTS, ids=lambda fault: fault.name)
def test_a_fault_has_one_place_in_the_code(fault: Fault) -> None:
    assert (REPOSITORY / fault.file).read_text(encoding="utf-8").count(fault.old) == 1
