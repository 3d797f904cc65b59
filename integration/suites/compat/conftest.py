"""The Python in which the programs of earlier releases run."""

import os
import sys
from pathlib import Path

import pytest

from integration.suites.compat.interpreter import Interpreter
from tests.harness.remote import RemoteDriver
from tests.harness.waiting import PATIENCE_SECONDS

ENVIRONMENT = {
    "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
    "SPARK_LOCAL_IP": "127.0.0.1",
}


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    """One Python for all programs, with one JVM for Spark and one for ``Sender``. Returns a program's lines."""
    home = tmp_path_factory.mktemp("python")
    with RemoteDriver(
        home, Interpreter, environment=ENVIRONMENT, patience=PATIENCE_SECONDS
    ) as driver:

        def run(*words):
            printed = driver.call(Interpreter.run, *map(str, words))
            assert "Traceback" not in printed, printed
            return printed.splitlines()

        yield run
