"""The reasons for which a test may be skipped."""

import re

EXPECTED_SKIPS = (
    # The kind of server.
    r"not applicable: \w+, and the server is",
    r"needs SERVER=real",
    # The version of Spark. The environment of Spark 3.5 has neither JPype nor Jupyter.
    r"Spark has .* (from|since) 4\.\d",
    r"^\w+-3\.5 .*could not import '(jpype|nbclient)'",
    # The user's rights.
    r"only root",
    r"may not mount",
    r"needs root and namespaces",
    # The machine.
    r"Disabled on operating system|no /proc|no flock command",
    r"SenderConfigTest.*the variable is set here",
    r"test_interpreters.*got empty parameter set",
    r"Docker cannot (start|run a container) here",
)
"""Patterns for ``PART TEST: REASON``, in pytest and JUnit alike. Any other skip fails the run."""


def is_expected(skip: str) -> bool:
    """Whether a skip, written as ``PART TEST: REASON``, is declared."""
    return any(re.search(pattern, skip) for pattern in EXPECTED_SKIPS)
