"""Lets PySpark's ways to cancel jobs, Ctrl-C among them, end a batch write that waits for QuestDB on the driver.

Such a write has no job yet. Without this it would go on waiting, and write its rows after the user has given it up.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable
from typing import Any

_PATCHED = "_questdb_sf_cancels"


def cancel_waits_too() -> None:
    """Extends the methods of ``SparkContext``, once for the whole process."""
    from pyspark import SparkContext

    if hasattr(SparkContext, _PATCHED):
        return
    setattr(SparkContext, _PATCHED, True)
    selections: dict[str, Callable[..., tuple[str | None, str | None]]] = {
        "cancelAllJobs": lambda: (None, None),
        "cancelJobGroup": lambda groupId: (groupId, None),  # noqa: N803 - PySpark's name
        "cancelJobsWithTag": lambda tag: (None, tag),
    }
    for name, select in selections.items():
        setattr(SparkContext, name, _extended(getattr(SparkContext, name), select))


def _extended(
    cancel: Callable[..., Any], select: Callable[..., tuple[str | None, str | None]]
) -> Callable[..., Any]:
    @functools.wraps(cancel)
    def extended(context: Any, *arguments: Any, **named: Any) -> Any:
        from py4j.protocol import Py4JError

        result = cancel(context, *arguments, **named)
        with contextlib.suppress(Py4JError, TypeError):  # without this version's jar, nothing waits
            registry = context._jvm.org.questdbsf.spark.driver.QueryRegistry
            registry.cancelWaits(*select(*arguments, **named))
        return result

    return extended
