"""The options of the JVM in this process."""

from __future__ import annotations

import os
import re

from questdb_sf._engine.jar import NATIVE_ACCESS

_OPENS = ("java.nio", "sun.nio.ch", "jdk.internal.misc")
_VARIABLE = "QUESTDB_SF_JVM_OPTIONS"
# Properties, and a heap that is small enough for the compressed pointers which an archive assumes.
_HARMLESS = r"-D(?!java\.system\.class\.loader|jdk\.module).*|-Xm[sx](\d{1,4}[mM]|[12]?\d[gG])"

TUNING = (
    "-XX:CompileCommand=quiet",
    "-XX:CompileCommand=dontinline,org.questdbsf.sender.*::*",
    "-XX:CompileCommand=dontinline,org.questdbsf.qwp.encode.ColumnBuffer::putUtf8",
)
"""Otherwise Java compiles a row's whole path again into each of its callers, while the first rows need the CPU."""


def required() -> list[str]:
    """The options that the engine needs on any JVM."""
    return [
        # Leave signals to Python; otherwise Ctrl-C and SIGTERM would bypass its handlers.
        "-Xrs",
        # Otherwise Java cuts the main thread's stack to 1 MB, and deep recursion crashes Python 3.14 and later.
        "-XX:ThreadStackSize=0",
        *NATIVE_ACCESS,
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-Dio.netty.tryReflectionSetAccessible=true",
        *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in _OPENS),
    ]


def of_user() -> list[str]:
    """The options that the user adds."""
    return os.environ.get(_VARIABLE, "").split()


def may_tune() -> bool:
    """Whether the user has left the JVM as it is. Another collector, archive or agent may conflict with the tuning."""
    variables = (_VARIABLE, "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS")
    given = (option for name in variables for option in os.environ.get(name, "").split())
    return all(re.fullmatch(_HARMLESS, option) for option in given)
