"""The figures that are measured, and the bar of each."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Bar:
    """A ratio of rates that must reach ``limit``, or a ratio of times that must stay within it."""

    key: str
    what: str
    limit: float
    of_times: bool = False

    def met(self, value: float) -> bool:
        """Whether a ratio meets the bar."""
        return value <= self.limit if self.of_times else value >= self.limit

    def margin(self, value: float) -> float:
        """Returns how many times better than the bar a ratio is."""
        return self.limit / value if self.of_times else value / self.limit

    def __str__(self) -> str:
        return f"{'≤' if self.of_times else '≥'} {self.limit:g}"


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
        Bar(
            "ack_vs_released", "time to acknowledge 50 rows ÷ the released client", 5, of_times=True
        ),
        Bar("small_batch_vs_noop", "time of a 100-row micro-batch ÷ `noop`", 1.5, of_times=True),
    )
}
