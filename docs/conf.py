"""Sphinx: the pages of this directory, built by `make docs` without the network."""

import re
from pathlib import Path
from typing import Any

from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.transforms import SphinxTransform

_PROPERTIES = (Path(__file__).parents[1] / "gradle.properties").read_text(encoding="utf-8")

project = "questdb-sf"
author = "The questdb-sf authors"
copyright = author
release = re.findall(r"^version=(\S+)$", _PROPERTIES, re.MULTILINE)[0]
version = release

extensions = ["myst_parser", "sphinx.ext.autodoc", "sphinx_copybutton"]
autodoc_typehints = "description"
autodoc_member_order = "bysource"
source_suffix = {".md": "markdown", ".rst": "restructuredtext"}
myst_enable_extensions = ["colon_fence"]
myst_heading_anchors = 3
exclude_patterns: list[str] = []

html_theme = "furo"
html_static_path = ["_static"]
html_css_files = ["narrow.css", "tabs.css"]
html_js_files = ["tabs.js"]
html_search_scorer = str(Path(__file__).with_name("search-scorer.js"))
html_title = f"questdb-sf {release}"
html_show_sphinx = False
html_show_copyright = False


class _Boxes(SphinxTransform):
    """Shows a quotation that starts with "Warning:" or "Note:" as a box. The pages stay plain Markdown."""

    default_priority = 500

    def apply(self, **_: Any) -> None:
        for quote in list(self.document.findall(nodes.block_quote)):
            label = quote.next_node(nodes.strong)
            box = {"Warning:": nodes.warning, "Note:": nodes.note}.get(
                label.astext() if label else ""
            )
            if box:
                label.parent.remove(label)
                quote.replace_self(box("", *quote.children))


class _RowAnchors(SphinxTransform):
    """Makes each option, metric and error code a link to its row, and lets the search lead there."""

    default_priority = 500

    def apply(self, **_: Any) -> None:
        for raw in list(self.document.findall(nodes.raw)):
            if anchor := re.fullmatch(r'<a id="(.+)">', raw.astext()):
                self._register(anchor[1], raw.parent)

    def _register(self, anchor: str, cell: nodes.Element) -> None:
        # MyST resolves links only to the headings that it has listed here.
        self.env.metadata[self.env.docname]["myst_slugs"][anchor] = (0, anchor, anchor)
        if name := cell.next_node(nodes.literal):
            cell.append(addnodes.index(entries=[("single", name.astext(), anchor, "main", None)]))
            name.replace_self(nodes.reference("", "", name.deepcopy(), refuri=f"#{anchor}"))


def setup(app: Sphinx) -> None:
    """Registers the transforms."""
    app.add_transform(_Boxes)
    app.add_transform(_RowAnchors)
