"""Python calls Java classes by name, which no compiler checks."""

import re
from pathlib import Path

REPO = Path(__file__).resolve().parents[2]
FULL = re.compile(r"\borg\.questdbsf\.((?:[a-z]+\.)+[A-Z]\w+)")
OF_SPARK = re.compile(r'\bconnector\(.*"((?:[a-z]+\.)+[A-Z]\w+)"\)')


def test_each_named_class_exists():
    named = set()
    for file in (REPO / "python/src").rglob("*.py"):
        text = file.read_text(encoding="utf-8")
        named |= {*FULL.findall(text), *(f"spark.{name}" for name in OF_SPARK.findall(text))}
    assert {"spark.monitor.QueryRegistry", "spark.sql.CancellableSql"} <= named
    pattern = "jvm/*/src/main/java/org/questdbsf/{}.java"
    assert [n for n in named if not any(REPO.glob(pattern.format(n.replace(".", "/"))))] == []
