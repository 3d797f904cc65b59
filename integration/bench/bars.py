"""The figures that are measured, and the bar of each."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal


@dataclass(frozen=True)
class Bar:
    """A ratio of rates that must reach ``limit``, or a ratio of times or bytes that must stay within it."""

    key: str
    what: str
    limit: float
    unit: Literal["M rows/s", "ms", "MB"] = "M rows/s"

    @property
    def _at_most(self) -> bool:
        return self.unit != "M rows/s"

    def met(self, value: float) -> bool:
        """Whether a ratio meets the bar."""
        return value <= self.limit if self._at_most else value >= self.limit

    def margin(self, value: float) -> float:
        """Returns how many times better than the bar a ratio is."""
        return self.limit / value if self._at_most else value / self.limit

    def __str__(self) -> str:
        return f"{'≤' if self._at_most else '≥'} {self.limit:.3g}"


BARS = {
    bar.key: bar
    for bar in (
        Bar("batch_vs_floor", "a batch write ÷ the floor", 0.8),
        Bar("symbols_vs_floor", "the same with 75,000 symbols", 0.7),
        Bar("wide_vs_floor", "the same with 300 columns, half null", 0.7),
        Bar("store_vs_ack", "a stream with `store` ÷ with `ack`", 0.95),
        Bar("batch_vs_released", "a batch write ÷ the peer", 3.2),
        Bar("arrow_vs_released", "`Sender.write` ÷ `dataframe()`", 3),
        Bar("database_vs_released", "into a database ÷ the peer", 1.2),
        Bar("database_vs_jdbc", "into a database ÷ JDBC", 7),
        Bar("ack_vs_released", "time to acknowledge 50 rows ÷ the released client", 5, "ms"),
        Bar("small_batch_vs_noop", "time of a 100-row micro-batch ÷ `noop`", 1.5, "ms"),
        Bar("read_vs_jdbc", "a full scan ÷ JDBC", 8),
        Bar("read_vs_released", "a full scan ÷ the released client", 1.5),
        Bar("read_day_bytes", "bytes read for one day of seven ÷ for all", 1 / 6, "MB"),
    )
}
