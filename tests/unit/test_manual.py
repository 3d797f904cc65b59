"""The command ``questdb-sf manual``."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from questdb_sf import cli

REPO = Path(__file__).resolve().parents[2]


def answer(capsys, *arguments: str) -> tuple[int, dict]:
    status = cli.main([*arguments, "--json"])
    return status, json.loads(capsys.readouterr().out)


def test_the_manual_lists_and_prints_every_page(capsys) -> None:
    _, listed = answer(capsys, "manual")
    assert len(listed["pages"]) == len(list(REPO.glob("docs/**/*.md")))
    assert (Path(listed["examples"]) / "README.md").is_file()
    for page in listed["pages"]:
        assert cli.main(["manual", page]) == 0
        assert capsys.readouterr().out == (REPO / f"docs/{page}.md").read_text(encoding="utf-8")
    assert cli.main(["manual"]) == 0
    assert re.search("^options ", capsys.readouterr().out, re.MULTILINE)


@pytest.mark.parametrize("name", ["Options", "options.md", "docs/options.md", "../options.md#addr"])
def test_a_page_can_be_named_as_a_link_names_it(capsys, name: str) -> None:
    assert answer(capsys, "manual", name)[1]["page"] == "options"


def test_an_unknown_page_gets_a_suggestion(capsys) -> None:
    status, said = answer(capsys, "manual", "optoins")
    assert (status, said["error"]["code"]) == (2, "CONFIG_INVALID_VALUE")
    assert "options" in said["error"]["message"]


def test_a_page_can_be_named_without_its_folder(capsys) -> None:
    assert answer(capsys, "manual", "rare-cases")[1]["page"] == "internals/rare-cases"


@pytest.mark.parametrize(
    ("name", "headings"),
    [
        ("overwriting", ["Recover from a failure", "Detect a lost concurrent write"]),
        ("deployment", ["Grants", "Vendor distributions", "Use a reverse proxy"]),
        ("losses", ["Backfill the missing rows", "Dead-letter records", "If the ledger cannot"]),
    ],
)
def test_a_name_leads_to_the_subjects_that_messages_cite_it_for(capsys, name, headings) -> None:
    text = answer(capsys, "manual", name)[1]["text"]
    assert [heading for heading in headings if f"# {heading}" not in text] == []


def test_a_page_can_be_spelled_like_its_option(capsys) -> None:
    assert answer(capsys, "manual", "exactly_once")[1]["page"] == "exactly-once"


def test_each_page_that_a_message_cites_exists(capsys) -> None:
    cited = set()
    for source in (*REPO.glob("jvm/*/src/main/**/*.java"), *REPO.glob("python/src/**/*.py")):
        joined = re.sub(r'"\s+\+ "', "", source.read_text(encoding="utf-8"))
        cited.update(re.findall(r"questdb-sf manual ([a-z/-]+)", joined))
    assert {"losses", "compatibility"} <= cited
    assert [name for name in cited if answer(capsys, "manual", name)[0] != 0] == []


def test_the_list_has_each_page_once_in_the_groups_of_the_readme(capsys) -> None:
    assert cli.main(["manual"]) == 0
    listed = re.findall(r"^(?:(.+):$|(\S+)  )", capsys.readouterr().out, re.MULTILINE)
    readme = (REPO / "README.md").read_text(encoding="utf-8")
    in_readme = re.findall(r"^\| (?:\*\*(.+)\*\*|\[.+?\]\(docs/(\S+)\.md\))", readme, re.MULTILINE)
    assert listed[: listed.index(("Internals", ""))] == in_readme
    pages = answer(capsys, "manual")[1]["pages"]
    assert sorted(page for _, page in listed if page) == sorted(pages)
