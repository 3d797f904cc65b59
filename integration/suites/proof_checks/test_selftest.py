"""Every ``make selftest`` fault still matches the source and compiles."""

from __future__ import annotations

import os
from collections import defaultdict
from itertools import zip_longest
from pathlib import Path

import pyspark
import pytest

from integration.proofs.selftest.faults import FAULTS, Fault
from integration.proofs.selftest.proof import plant
from tests.harness.reports import REPOSITORY

ENGINE = REPOSITORY / "jvm/engine/build/classes/java/main"
"""Together with Spark's jars (for Netty and slf4j), the class path needed to compile an engine file."""


@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.name)
def test_a_fault_has_one_place_in_the_code(fault: Fault) -> None:
    assert (REPOSITORY / fault.file).read_text(encoding="utf-8").count(fault.old) == 1


@pytest.mark.nightly
def test_faults_compile(tmp_path: Path) -> None:
    of_file = defaultdict(list)
    for fault in FAULTS:
        of_file[fault.file].append(fault)
    jars = Path(pyspark.__file__).parent / "jars"
    classpath = os.pathsep.join(map(str, [ENGINE, *jars.glob("netty-*"), *jars.glob("slf4j-*")]))
    for number, batch in enumerate(zip_longest(*of_file.values())):
        planted = [fault for fault in batch if fault is not None]
        plant(planted, tmp_path / str(number), classpath)
