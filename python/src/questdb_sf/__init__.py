"""questdb-sf: a Spark connector that keeps each row until QuestDB has acknowledged it.

:mod:`questdb_sf.spark` is for PySpark. :class:`Sender` writes without Spark; Java starts with the first one.
"""

import sys
from importlib import import_module
from importlib.metadata import PackageNotFoundError, version
from typing import TYPE_CHECKING

UNINSTALLED = "0+source"
"""The version of a source tree on the path that is not installed."""

try:
    __version__ = version("questdb-sf")
except PackageNotFoundError:
    __version__ = UNINSTALLED

__all__ = [
    "SERVER_TIMESTAMP",
    "ConfigError",
    "Counters",
    "DataError",
    "DeliveryError",
    "DrainerEvent",
    "DrainerListener",
    "ErrorCode",
    "ErrorEvent",
    "ErrorHandler",
    "Micros",
    "Nanos",
    "QuestDBSfError",
    "Sender",
    "SetupError",
    "State",
    "StateKind",
    "StorageError",
    "TableError",
    "UseError",
    "__version__",
]

if TYPE_CHECKING:
    from questdb_sf.errors import (
        ConfigError,
        DataError,
        DeliveryError,
        ErrorCode,
        QuestDBSfError,
        SetupError,
        StorageError,
        TableError,
        UseError,
    )
    from questdb_sf.sender import (
        SERVER_TIMESTAMP,
        Counters,
        DrainerEvent,
        DrainerListener,
        ErrorEvent,
        ErrorHandler,
        Micros,
        Nanos,
        Sender,
        State,
        StateKind,
    )
else:
    # Hidden from type checkers, which would otherwise accept any name.
    def __getattr__(name: str) -> object:
        """Imports on first use, so that the commands and Spark's workers do not load the sender."""
        if name not in __all__:
            raise import_module("questdb_sf._other_clients").missing_name(name, sys._getframe(1))
        errors = import_module("questdb_sf.errors")
        home = errors if hasattr(errors, name) else import_module("questdb_sf.sender")
        return getattr(home, name)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
