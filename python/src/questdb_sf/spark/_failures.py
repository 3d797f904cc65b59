"""Finds the sink's errors in Spark's exceptions, and makes pyspark show each as one sentence."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from questdb_sf.errors import ErrorCode, QuestDBSfError, error_of
from questdb_sf.spark._advice import with_advice, with_statement

_CODE = re.compile(r"\b(" + "|".join(code.value for code in ErrorCode) + r"): ([^\n]*)")
_SQLSTATE = re.compile(r"( SQLSTATE: \w{5})+$")
"""The suffix that Spark 4 appends to a failed query's message."""
_SAVE_MODE = re.compile(r'(?i)\bquestdb(?:-sf)?"? cannot be written \D*?(ErrorIfExists|Ignore)')
"""Spark refuses these modes itself, and recommends overwrite as if it were harmless."""
_THROWN = re.compile(r"\borg\.questdbsf\.[\w.$]+: " + _CODE.pattern)
"""An exception of the sink in a Java stack trace. A code alone may be anybody's text."""
_OURS = re.compile(
    r"\b(?:(?:org\.questdbsf|questdb_sf)\.[\w.$]+[:)] "
    # A traceback of foreachBatch has only the classes into which PySpark turns ours.
    r"|pyspark\.errors\.[\w.]+\.(?:IllegalArgument|SparkRuntime)Exception: "
    r"|(?:Analysis|UnsupportedOperation)Exception: (?=SPARK_UNSUPPORTED))" + _CODE.pattern
)
"""The same in any trace, as for the JVM's ``FailureCause``."""
_OF_CONNECT = re.compile(_CODE.pattern + r"(?=\s+JVM stacktrace:\s+org\.questdbsf\.)")
"""The text of a Spark Connect error names its class after the message."""
_LEADING = re.compile(r"(?:^(?:\([A-Z_]+\) )?|terminated with exception: )" + _CODE.pattern)
_HANDLED = "\nDuring handling of the above exception"
"""In a traceback, the errors before this line were caught."""
_RAISED = re.compile(r'^  File ".*\n(?: .*\n)*(\S.*)', re.MULTILINE)
_TRACEBACK = "Traceback (most recent call last)"
"""Marks an error in a user's function, which is shown in full."""
_PATCHED = "_questdb_sf_sentences"


def failure(query_or_error: Any) -> QuestDBSfError | None:
    """Returns the sink's error that ended a query or write, or ``None``. Also works through Spark Connect.

    It also finds the sink's error where your own error quotes it and has it as its cause (``raise ... from error``).
    Any other error of your own gives ``None``, even if its text has one of the codes.

    Example::

        if error := failure(query):
            print(error.code, error.message)

    :param query_or_error: a ``StreamingQuery``, or an exception that Spark raised
    """
    error = query_or_error
    if not isinstance(error, BaseException):
        error = query_or_error.exception()
    return None if error is None else _find(error, ())


def _find(error: BaseException, outer: tuple[BaseException, ...]) -> QuestDBSfError | None:
    text = str(error)
    if isinstance(error, QuestDBSfError):
        return _parse(text)
    trace = _java_trace(error)
    uncaught = text.rpartition(_HANDLED)[2]
    for found in _OURS.finditer(f"{type(error).__name__}: {text}\n{trace}"):
        message = _SQLSTATE.sub("", found[2]).rstrip("\r")
        if message in uncaught:
            return error_of(found[1], message)
    if remote := _parse(uncaught, _OF_CONNECT):
        return remote
    is_of_spark = type(error).__module__.startswith("pyspark.")
    # Spark Connect 3.5 tells no classes, so only the place of the code can decide.
    lacks_classes = is_of_spark and not trace and "\nCaused by: " not in text
    if lacks_classes and (leading := _parse(text.partition("\n")[0], _LEADING)):
        return leading
    if is_of_spark:
        return None
    for chained in {id(one): one for one in (error.__cause__, error.__context__)}.values():
        inner = None if chained is None or chained in outer else _find(chained, (*outer, error))
        if inner and inner.message in text:
            return inner
    return None


def summary(error: BaseException) -> str:
    """The cause of a failure in one line: the sink's error, that of a Python function, or Spark's first line."""
    if found := failure(error):
        return str(found)
    raised: list[str] = _RAISED.findall(str(error))
    return raised[-1] if raised else str(error).partition("\n")[0]


def _java_trace(error: Any) -> str:
    """The stack trace that PySpark keeps beside an error's text, if any."""
    if remote := getattr(error, "_stacktrace", None):
        name, _, frames = str(remote).partition("\n")  # Connect leaves out the first message
        return f"{name}: {error}\n{frames}"
    # query.exception() has the classes in its cause only.
    parts = (_private(one, "stackTrace") for one in (error, _private(error, "cause")))
    return "\n".join(str(part) for part in parts if part)


@contextmanager
def own_errors() -> Iterator[None]:
    """Raises the sink's error in place of the exception that carries it out of the JVM."""
    try:
        yield
    except Exception as error:
        if (found := failure(error)) is None:
            raise
        raise found from None


def _parse(text: str, pattern: re.Pattern[str] = _CODE) -> QuestDBSfError | None:
    found = pattern.search(text)
    return error_of(found[1], _SQLSTATE.sub("", found[2])) if found else None


def _private(error: Any, name: str) -> Any:
    """An attribute of pyspark's exceptions, or None. Spark 4 put an underscore before the names of 3.5."""
    return getattr(error, f"_{name}", None) or getattr(error, name, None)


def _save_mode_refusal(mode: str) -> str:
    default = ", Spark's default," if mode == "errorifexists" else ""
    refusal = (
        f'mode("{mode}"){default} is not supported; no row was written. Use '
        'mode("append") to add the rows in each run, or mode("overwrite") to replace all rows of the table.'
    )
    refusal += ' To write only if the table is missing, keep the mode and use saveAsTable("questdb.TABLE").'
    return f"{ErrorCode.SPARK_UNSUPPORTED.value}: {with_statement(refusal)}"


def shorten_errors() -> None:
    """Makes pyspark show a sink error from a task, or one that ended a query, as one sentence.

    Driver errors are already short. For a task's error pyspark would add the stack traces of executor and driver,
    and for a failed query its plan. ``spark.sql.pyspark.jvmStacktrace.enabled`` restores both. The change
    applies to the whole process, so every other error must pass through it untouched.
    """
    from py4j.java_gateway import is_instance_of
    from pyspark import SparkContext
    from pyspark.errors.exceptions import captured

    if hasattr(captured, _PATCHED):
        return
    setattr(captured, _PATCHED, True)
    convert, original_str = captured.convert_exception, captured.StreamingQueryException.__str__

    def convert_exception(error: Any) -> Any:
        converted = shortened(error)
        is_coded = _CODE.match(_private(converted, "desc") or "")
        if is_coded and not converted.args and (found := failure(converted)):
            converted.args = (str(found),)  # or repr() would show only the class
        return converted

    def shortened(error: Any) -> Any:
        def is_a(name: str) -> bool:
            return bool(is_instance_of(SparkContext._gateway, error, f"org.apache.spark.{name}"))

        text = str(error.getMessage())
        found = None if _TRACEBACK in text else _parse(text, _THROWN)
        if found is not None and is_a("SparkException"):
            return captured.SparkRuntimeException(desc=str(found), stackTrace=_trace(error))
        mode = _SAVE_MODE.search(text.partition("\n")[0])
        if mode and is_a("sql.AnalysisException"):
            refusal = _save_mode_refusal(mode[1].lower())
            return captured.AnalysisException(desc=refusal, stackTrace=_trace(error))
        return with_advice(convert(error))

    def _trace(error: Any) -> str:
        return str(SparkContext._jvm.org.apache.spark.util.Utils.exceptionString(error))

    def sentence(self: Any) -> str:
        text: str = original_str(self)
        if "JVM stacktrace:" in text or _TRACEBACK in text:
            return text
        # query.exception() has the stack trace in its cause only.
        thrown = _THROWN.search(_private(_private(self, "cause"), "stackTrace") or "")
        return str(_parse(text) or text) if thrown else text

    captured.convert_exception = convert_exception
    captured.StreamingQueryException.__str__ = sentence
