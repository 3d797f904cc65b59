"""The things that a message can tell a user to do. Each step finds its words in the message, or fails."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from integration.proofs.mistakes.job import Job
from questdb_sf import dead_letters

Step = Callable[[Job, str], None]


def reading(words: str, action: Callable[..., object]) -> Step:
    """Calls ``action`` with the job and the groups of the pattern ``words``."""

    def step(job: Job, message: str) -> None:
        found = re.search(words, message)
        assert found, f"the message does not say /{words}/"
        action(job, *found.groups())

    return step


def sets(words: str, value: str = "{}") -> Step:
    """Sets the option in the first group to ``value``, which is formatted with the other groups."""
    return reading(
        words, lambda job, key, *more: job.options.update({key: value.format(*more, work=job.work)})
    )


def removes(words: str) -> Step:
    """Removes the options that the group lists."""
    return reading(words, lambda job, keys: [job.options.pop(key) for key in keys.split(", ")])


def runs(words: str, statement: str = "{}") -> Step:
    """Runs the group as a statement. A gap in it is filled with the table, or with the rows' key."""

    def run(job: Job, *groups: str) -> None:
        text = statement.format(*groups).replace("TABLE …", f"TABLE {job.table}")
        job.sql(text.replace("KEYS(…)", "KEYS(ts, id)"))

    return reading(words, run)


def converts(words: str, column: str, expression: str = "{}") -> Step:
    """Gives a column the value of ``expression``, which is formatted with the groups."""

    def convert(job: Job, *groups: str) -> None:
        from pyspark.sql.functions import expr

        before = job.shape
        job.shape = lambda rows: before(rows).withColumn(column, expr(expression.format(*groups)))

    return reading(words, convert)


def edits(words: str, part: str, value: Any = None) -> Step:
    """Sets a field of the job to ``value``, or to the group."""
    return reading(words, lambda job, *groups: setattr(job, part, value or groups[0]))


def no_statement(_: Job, message: str) -> None:
    """For a decision that is the user's."""
    assert " run: " not in message, "the message shows a statement"


def gives_key(key: str = "id") -> Step:
    """Follows the advice for a new table or that for an existing one, whichever applies by now."""

    def give(job: Job, option: str, statement: str) -> None:
        if job.server.sql(f"SELECT 1 FROM tables() WHERE table_name = '{job.table}'"):
            quoted = ", ".join(f'"{name}"' for name in ("ts", *key.split(",")))
            job.sql(statement.replace("…", quoted))
        else:
            job.options |= {option: key}

    return reading(r"key from (\w+), and an existing one from (ALTER .*?\))", give)


def replays_after(cure: Step) -> Step:
    """Runs the job, follows the reason for which a replay leaves its dead letters, and replays them."""

    def step(job: Job, _: str) -> None:
        job.run()
        letters = job.options["dead_letter_dir"]
        cure(job, str(dead_letters.replay(letters, job.server.addr)[0].left[0]))
        assert not dead_letters.replay(letters, job.server.addr)[0].left

    return step
