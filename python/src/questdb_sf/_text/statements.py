"""Checks a user's SQL before it goes to the JVM."""

from __future__ import annotations

from questdb_sf.errors import ConfigError, ErrorCode


def require_unicode(sql: str) -> None:
    """Rejects a lone surrogate, which is how Python keeps a byte that it could not decode."""
    try:
        sql.encode()
    except UnicodeEncodeError as error:
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"the statement is not valid Unicode at character {error.start + 1}. Check its encoding; nothing was sent.",
        ) from None
