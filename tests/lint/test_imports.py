"""No modules of the package import each other in a circle, not even in a function or for annotations."""

from __future__ import annotations

import ast
from graphlib import CycleError, TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest

SOURCES = Path(__file__).resolve().parents[2] / "python/src"
# Any module may take these from the top package, which loads its other names only on first use.
VERSION = ("__version__", "UNINSTALLED")


def circle(root: Path) -> list[str]:
    """The modules of one circle below a folder, or none."""
    paths = {
        ".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__"): path
        for path in root.rglob("*.py")
    }
    graph: dict[str, set[str]] = {module: set() for module in paths}
    for module, path in paths.items():
        package = ".".join(path.relative_to(root).parent.parts)
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import):
                graph[module] |= {alias.name for alias in node.names}
            elif isinstance(node, ast.ImportFrom):
                source = resolve_name("." * node.level + (node.module or ""), package)
                names = (f"{source}.{a.name}" for a in node.names if a.name not in VERSION)
                graph[module] |= {name if name in paths else source for name in names}
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return list(error.args[1])
    return []


def test_the_package_has_no_circle() -> None:
    assert (SOURCES / "questdb_sf/__init__.py").is_file()
    assert circle(SOURCES) == []


@pytest.mark.parametrize(
    "back", ["import p.a", "def f():\n from p import a", "if TYPE_CHECKING:\n from .a import A"]
)
def test_a_circle_is_found(tmp_path: Path, back: str) -> None:
    (tmp_path / "p").mkdir()
    (tmp_path / "p/a.py").write_text("from p.b import B")
    (tmp_path / "p/b.py").write_text(back)
    assert set(circle(tmp_path)) == {"p.a", "p.b"}
