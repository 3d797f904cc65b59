"""The package's exceptions: one class per family, with the same stable codes as on the JVM.

Every error is a :class:`QuestDBSfError` with ``code``. Messages say what went wrong, the value, where (table, column,
row, slot, segment, FSN) and what to do next, and never hold a secret. Each is one line of bounded length, with
control characters escaped.
"""

from __future__ import annotations

from enum import Enum
from typing import ClassVar

from questdb_sf._text import shown


class ErrorCode(str, Enum):
    """Stable codes. Those of the JVM's ``ErrorCode``, in its order, and three that only Python knows."""

    CONFIG_UNKNOWN_KEY = "CONFIG_UNKNOWN_KEY"
    CONFIG_INVALID_VALUE = "CONFIG_INVALID_VALUE"
    CONFIG_CONFLICT = "CONFIG_CONFLICT"
    CONFIG_MISSING = "CONFIG_MISSING"
    SECRET_UNRESOLVED = "SECRET_UNRESOLVED"

    NAME_INVALID = "NAME_INVALID"
    VALUE_INVALID = "VALUE_INVALID"
    TYPE_CONFLICT = "TYPE_CONFLICT"
    TYPE_UNSUPPORTED = "TYPE_UNSUPPORTED"
    FRAME_TOO_LARGE = "FRAME_TOO_LARGE"
    LIMIT_EXCEEDED = "LIMIT_EXCEEDED"
    MESSAGE_MALFORMED = "MESSAGE_MALFORMED"
    SYMBOLS_EXHAUSTED = "SYMBOLS_EXHAUSTED"

    SLOT_LOCKED = "SLOT_LOCKED"
    SLOT_REFUSED = "SLOT_REFUSED"
    SLOT_NEWER_FORMAT = "SLOT_NEWER_FORMAT"
    SLOT_FILESYSTEM = "SLOT_FILESYSTEM"
    DISK_FULL = "DISK_FULL"
    DISK_FAILED = "DISK_FAILED"
    BACKPRESSURE_TIMEOUT = "BACKPRESSURE_TIMEOUT"

    CONNECT_FAILED = "CONNECT_FAILED"
    AUTH_FAILED = "AUTH_FAILED"
    DURABLE_ACK_UNAVAILABLE = "DURABLE_ACK_UNAVAILABLE"
    ATOMIC_UNAVAILABLE = "ATOMIC_UNAVAILABLE"
    OUTAGE_BUDGET_EXHAUSTED = "OUTAGE_BUDGET_EXHAUSTED"
    SERVER_REJECTED = "SERVER_REJECTED"
    POISON_FRAME = "POISON_FRAME"
    PROTOCOL_VIOLATION = "PROTOCOL_VIOLATION"
    ROWS_ABANDONED = "ROWS_ABANDONED"

    TABLE_MISSING = "TABLE_MISSING"
    TABLE_MISMATCH = "TABLE_MISMATCH"
    TABLE_SUSPENDED = "TABLE_SUSPENDED"

    QUERY_FAILED = "QUERY_FAILED"
    READ_INTERRUPTED = "READ_INTERRUPTED"

    KEYS_DIFFER_FROM_GROUPING = "KEYS_DIFFER_FROM_GROUPING"
    FILTERED_RESULTS_KEPT = "FILTERED_RESULTS_KEPT"
    UPDATES_OUT_OF_ORDER = "UPDATES_OUT_OF_ORDER"
    ROW_ID_NONDETERMINISTIC = "ROW_ID_NONDETERMINISTIC"
    CHECKPOINT_COPIED = "CHECKPOINT_COPIED"
    DYNAMIC_OVERWRITE_CUTS_DAYS = "DYNAMIC_OVERWRITE_CUTS_DAYS"
    DYNAMIC_OVERWRITE_KEEPS_DAYS = "DYNAMIC_OVERWRITE_KEEPS_DAYS"
    VIEW_HISTORY_LOST = "VIEW_HISTORY_LOST"
    VIEW_LEFT_STALE = "VIEW_LEFT_STALE"
    COLUMNS_OMITTED = "COLUMNS_OMITTED"
    AMBIGUOUS_LOCAL_TIME = "AMBIGUOUS_LOCAL_TIME"
    ROWS_MERGED = "ROWS_MERGED"
    NULL_DEDUP_KEY = "NULL_DEDUP_KEY"
    KAFKA_KEYS_COPIED = "KAFKA_KEYS_COPIED"

    SENDER_CLOSED = "SENDER_CLOSED"
    INTERNAL_FAULT = "INTERNAL_FAULT"
    SPARK_UNSUPPORTED = "SPARK_UNSUPPORTED"
    VERSION_MISMATCH = "VERSION_MISMATCH"
    OUTCOME_UNKNOWN = "OUTCOME_UNKNOWN"
    ROWS_NOT_VISIBLE = "ROWS_NOT_VISIBLE"
    FAILED_AFTER_COMMIT = "FAILED_AFTER_COMMIT"

    JAR_MISSING = "JAR_MISSING"
    JAVA_MISSING = "JAVA_MISSING"
    PACKAGE_MISSING = "PACKAGE_MISSING"

    def __str__(self) -> str:
        return self.value


class QuestDBSfError(Exception):
    """Base class of the errors that carry a code.

    :param code: identifies the error, for programs
    :param message: describes it, for people
    :param rows_written: if writing a table failed, the number of leading rows that were written; else ``None``
    """

    codes: ClassVar[frozenset[ErrorCode]] = frozenset()

    def __init__(self, code: ErrorCode, message: str, rows_written: int | None = None) -> None:
        message = shown.message(message)
        # All arguments go to the base class, so that the error can be pickled.
        super().__init__(code, message, rows_written)
        self.code = code
        self.message = message
        self.rows_written = rows_written

    def __str__(self) -> str:
        written = "" if self.rows_written is None else f" [{self.rows_written} rows were written]"
        return f"{self.code}: {self.message}{written}"


class ConfigError(QuestDBSfError):
    """A setting does not exist, is out of range, is missing, or excludes another one."""

    codes = frozenset(
        {
            ErrorCode.CONFIG_UNKNOWN_KEY,
            ErrorCode.CONFIG_INVALID_VALUE,
            ErrorCode.CONFIG_CONFLICT,
            ErrorCode.CONFIG_MISSING,
            ErrorCode.SECRET_UNRESOLVED,
        }
    )


class DataError(QuestDBSfError):
    """A name, a value or a type that QuestDB cannot hold, too much of it, or rows that would give a wrong result."""

    codes = frozenset(
        {
            ErrorCode.NAME_INVALID,
            ErrorCode.VALUE_INVALID,
            ErrorCode.TYPE_CONFLICT,
            ErrorCode.TYPE_UNSUPPORTED,
            ErrorCode.FRAME_TOO_LARGE,
            ErrorCode.LIMIT_EXCEEDED,
            ErrorCode.MESSAGE_MALFORMED,
            ErrorCode.SYMBOLS_EXHAUSTED,
            ErrorCode.KEYS_DIFFER_FROM_GROUPING,
            ErrorCode.FILTERED_RESULTS_KEPT,
            ErrorCode.UPDATES_OUT_OF_ORDER,
            ErrorCode.ROW_ID_NONDETERMINISTIC,
            ErrorCode.CHECKPOINT_COPIED,
            ErrorCode.DYNAMIC_OVERWRITE_CUTS_DAYS,
            ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS,
            ErrorCode.VIEW_HISTORY_LOST,
            ErrorCode.VIEW_LEFT_STALE,
            ErrorCode.COLUMNS_OMITTED,
            ErrorCode.AMBIGUOUS_LOCAL_TIME,
            ErrorCode.ROWS_MERGED,
            ErrorCode.NULL_DEDUP_KEY,
            ErrorCode.KAFKA_KEYS_COPIED,
        }
    )


class StorageError(QuestDBSfError):
    """The slot cannot be used, the disk failed, or the store stayed full for too long."""

    codes = frozenset(
        {
            ErrorCode.SLOT_LOCKED,
            ErrorCode.SLOT_REFUSED,
            ErrorCode.SLOT_NEWER_FORMAT,
            ErrorCode.SLOT_FILESYSTEM,
            ErrorCode.DISK_FULL,
            ErrorCode.DISK_FAILED,
            ErrorCode.BACKPRESSURE_TIMEOUT,
        }
    )


class DeliveryError(QuestDBSfError):
    """No server could be reached, or it refused what was sent."""

    codes = frozenset(
        {
            ErrorCode.CONNECT_FAILED,
            ErrorCode.AUTH_FAILED,
            ErrorCode.DURABLE_ACK_UNAVAILABLE,
            ErrorCode.ATOMIC_UNAVAILABLE,
            ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
            ErrorCode.SERVER_REJECTED,
            ErrorCode.POISON_FRAME,
            ErrorCode.PROTOCOL_VIOLATION,
            ErrorCode.ROWS_ABANDONED,
            ErrorCode.OUTCOME_UNKNOWN,
            ErrorCode.ROWS_NOT_VISIBLE,
            ErrorCode.FAILED_AFTER_COMMIT,
            ErrorCode.QUERY_FAILED,
            ErrorCode.READ_INTERRUPTED,
        }
    )


class TableError(QuestDBSfError):
    """The table does not exist, does not match the rows, or is suspended."""

    codes = frozenset(
        {ErrorCode.TABLE_MISSING, ErrorCode.TABLE_MISMATCH, ErrorCode.TABLE_SUSPENDED}
    )


class UseError(QuestDBSfError):
    """Invalid use, such as writing to a closed sender; or a bug in this library, which you should report."""

    codes = frozenset(
        {ErrorCode.SENDER_CLOSED, ErrorCode.INTERNAL_FAULT, ErrorCode.SPARK_UNSUPPORTED}
    )


class SetupError(QuestDBSfError):
    """A dependency is missing or has the wrong version; the message says what to do."""

    codes = frozenset(
        {
            ErrorCode.VERSION_MISMATCH,
            ErrorCode.JAR_MISSING,
            ErrorCode.JAVA_MISSING,
            ErrorCode.PACKAGE_MISSING,
        }
    )


_FAMILIES = (ConfigError, DataError, StorageError, DeliveryError, TableError, UseError, SetupError)


def error_of(
    code: ErrorCode | str, message: str, rows_written: int | None = None
) -> QuestDBSfError:
    """Creates an error of the class that a code belongs to.

    :param code: the code or its name; an unknown one becomes INTERNAL_FAULT
    :param message: the text, with or without the code as a prefix
    :param rows_written: see :class:`QuestDBSfError`
    """
    try:
        known = ErrorCode(code)
    except ValueError:
        known, message = ErrorCode.INTERNAL_FAULT, f"{code}: {message}"
    # The JVM's messages begin with the code.
    message = message.removeprefix(f"{known}: ")
    family = next(f for f in _FAMILIES if known in f.codes)
    return family(known, message, rows_written)
