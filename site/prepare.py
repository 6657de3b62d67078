#!/usr/bin/env python3
"""Copies docs/ and the changelog to the folder from which mdBook builds the site. Usage: site/prepare.py FOLDER

The pages are written for GitHub. The copy also has a table of contents, and the names of files above their examples.
"""

import html
import re
import shutil
import sys
from pathlib import Path

DOCS = Path(__file__).resolve().parent.parent / "docs"
CHANGELOG = DOCS.parent / "CHANGELOG.md"


def read_title(page: Path) -> str:
    return page.read_text().partition("\n")[0].removeprefix("# ")


def format_summary() -> str:
    """Returns the table of contents: the headings and list items of the index, and the pages beside each further README."""
    lines = ["[Overview](index.md)"]
    for line in (DOCS / "README.md").read_text().splitlines():
        if line.startswith("## "):
            lines += ["", line[1:], ""]
        elif item := re.match(r" *- \[.+?\]\((.+?)\)", line):
            lines.append(convert_links(item[0]))
            page = DOCS / item[1]
            if page.name == "README.md":
                others = sorted(set(page.parent.glob("*.md")) - {page})
                lines += [f"  - [{read_title(other)}]({other.relative_to(DOCS)})" for other in others]
    return "\n".join(lines) + "\n"


def convert_links(text: str) -> str:
    # The site has the changelog beside the index, and not above it.
    text = text.replace("../CHANGELOG.md", "changelog.md")

    # mdBook writes a README as index.html, but does not change the links to it.
    return re.sub(r"(\]\([^():]*)README\.md", r"\1index.md", text)


def add_file_name(fence: re.Match[str]) -> str:
    label = html.escape(fence[2].replace(">>", "add to "))
    return f'<p class="file-name">{label}</p>\n\n```{fence[1]}'


def convert_page(text: str) -> str:
    # Comments are instructions for the tests.
    text = re.sub(r"(?ms)^<!--.*?-->\n", "", text)
    text = re.sub(r"(?m)^```(\w+) (\S+)$", add_file_name, text)
    return convert_links(text)


def copy_docs(target: Path) -> None:
    shutil.copytree(DOCS, target)
    (target / "changelog.md").write_text(CHANGELOG.read_text().replace("](docs/", "]("))

    for page in list(target.rglob("*.md")):
        page.write_text(convert_page(page.read_text()))
        if page.name == "README.md":
            page.rename(page.with_name("index.md"))
    (target / "SUMMARY.md").write_text(format_summary())


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    copy_docs(Path(sys.argv[1]))
