"""The pages link to what exists, and name classes and targets that exist."""

import re
from pathlib import Path

import pytest

from questdb_sf import __version__
from tests.harness.pages import ANY_BLOCK, PAGES, README
from tests.harness.server import REPOSITORY as REPO

FOREIGN_CLASSES = {"DataWriter", "FileChannel", "HttpClient", "InternalError", "RandomAccessFile"}


CLASSES = {path.stem for path in (REPO / "jvm").glob("*/src/*/java/**/*.java")}


def glossary() -> list[list[str]]:
    """Returns the term, meaning and classes of each glossary row."""
    lines = (REPO / "docs/glossary.md").read_text(encoding="utf-8").splitlines()
    rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in lines if "|" in line]
    return rows[2:]


def test_links_of_pages_lead_somewhere() -> None:
    for page in [
        *PAGES,
        *(REPO / name for name in ("CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md")),
    ]:
        for link in re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", page.read_text(encoding="utf-8")):
            assert (page.parent / link).exists(), f"{page.name}: {link}"


def test_workflows_call_targets_that_exist() -> None:
    """The workflows never run here, so at least check their make targets."""
    targets = set(re.findall(r"^([a-z-]+):", (REPO / "Makefile").read_text(), re.MULTILINE))
    for workflow in sorted((REPO / ".github/workflows").glob("*.yml")):
        text = workflow.read_text(encoding="utf-8")
        called = re.findall(r"- run: (.+)", text)
        assert called, workflow.name
        listed = [
            name for names in re.findall(r"target: \[(.*)\]", text) for name in names.split(", ")
        ]
        for command in called:
            make, target = command.split(maxsplit=2)[:2]
            assert make == "make", command
            assert target in targets or (target == "${{" and listed), command
        assert set(listed) <= targets


def test_the_glossary_is_in_alphabetical_order() -> None:
    words = [word.rstrip("*").lower() for word, _, _ in glossary()]
    assert words == sorted(words)


def test_the_classes_that_the_glossary_names_exist() -> None:
    for word, _, where in glossary():
        named = set(re.findall(r"`(\w+)`", where))
        assert named, f"{word}: no class"
        assert named <= CLASSES, f"{word}: {named - CLASSES}"


@pytest.mark.parametrize("page", sorted((REPO / "docs/adr").glob("0*.md")), ids=lambda p: p.name)
def test_the_classes_that_a_decision_names_exist(page: Path) -> None:
    named = set(re.findall(r"`([A-Z]\w+[a-z]\w*)(?:\.\w+)?`", page.read_text(encoding="utf-8")))
    assert named - CLASSES - FOREIGN_CLASSES == set()
    assert named & CLASSES or page.stem.endswith("modern"), "names no class of ours"


@pytest.mark.parametrize("page", [README, REPO / "docs/python.md"], ids=lambda page: page.name)
def test_code_is_narrow_enough_to_be_read_without_scrolling(page: Path) -> None:
    for _, text in ANY_BLOCK.findall(page.read_text()):
        assert [line for line in text.splitlines() if len(line) > 76] == []


def test_pages_and_examples_name_the_artifacts_of_this_version() -> None:
    named = {
        (file.name, version)
        for file in (*PAGES, REPO / "examples/README.md", REPO / "examples/monitoring/compose.yaml")
        for version in re.findall(
            r"(?:bundle|questdb_sf|testserver)[-:/](\d+\.\d+\.\d+)", file.read_text()
        )
    }
    assert len(named) > 3
    assert [one for one in named if one[1] != __version__] == []
