"""The optional packages that a sender needs."""

from __future__ import annotations

from questdb_sf.errors import ErrorCode, SetupError


def missing(package: str) -> SetupError:
    """The error for an optional package that is not installed."""
    return SetupError(
        ErrorCode.PACKAGE_MISSING,
        f"the Python package {package} is required but not installed: pip install jpype1 pyarrow"
        + ("" if package in ("jpype1", "pyarrow") else f" {package}"),
    )
