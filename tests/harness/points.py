"""A Spark user-defined type, stored as an array of doubles."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, ClassVar

from pyspark.sql.types import ArrayType, DataType, DoubleType, UserDefinedType


class PointType(UserDefinedType):  # type: ignore[misc]
    """The type of :class:`Point`."""

    @classmethod
    def sqlType(cls) -> DataType:  # noqa: N802 (the name that Spark calls)
        """Returns the storage type."""
        return ArrayType(DoubleType(), False)

    @classmethod
    def module(cls) -> str:
        """Returns the module that defines this type."""
        return __name__

    def serialize(self, obj: Any) -> list[float]:
        """Converts a point to an array."""
        return [obj.x, obj.y]

    def deserialize(self, datum: Any) -> Point:
        """Converts an array to a point."""
        return Point(*datum)


@dataclass
class Point:
    """A point in two dimensions."""

    x: float
    y: float

    __UDT__: ClassVar[PointType] = PointType()
