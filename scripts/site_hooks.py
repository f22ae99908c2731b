"""Hooks for MkDocs: the navigation, the style sheet, and the links to files outside docs.

With SOURCE_URL, such a link leads to the repository at that address. Without it, the site gets a copy of the file.
"""

import os
import pathlib
import re
import shutil

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.pages import Page

ROOT = pathlib.Path(__file__).resolve().parents[1]
DOCS = ROOT / "docs"
SOURCE_URL = os.environ.get("SOURCE_URL", "").rstrip("/")
# The files outside docs that the pages link to.
linked: set[pathlib.Path] = set()


def on_config(config: MkDocsConfig) -> None:
    """Lists each page under the first heading of the index that links to it, except the introduction."""
    sections: dict[str, list[str]] = {}
    listed: set[str] = set()
    for heading, text in re.findall(r"^##+ (.+)\n([^#]*(?:(?<!\n)#[^#]*)*)", (DOCS / "README.md").read_text(), re.M):
        pages = dict.fromkeys(re.findall(r"\]\((\w[\w/-]*\.md)", text))
        sections[heading] = [page for page in pages if page not in listed]
        listed.update(pages)
    config.nav = ["README.md", *({heading: pages} for heading, pages in sections.items() if pages)]


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    def rewrite(link: re.Match[str]) -> str:
        target = (DOCS / page.file.src_uri).parent.joinpath(link[2]).resolve()
        if target.is_relative_to(DOCS):
            return link[0]
        path = target.relative_to(ROOT)
        if SOURCE_URL:
            return f"[{link[1]}]({SOURCE_URL}/{path}{link[3]})"
        if target.is_dir():
            return f"{link[1]} (`{path}` in the repository)" if link[1] != str(path) else f"`{path}`"
        linked.add(path)
        # Unlike Markdown, HTML is not checked against the files in docs.
        return f'<a href="{"../" * page.url.count("/")}source/{path}.txt">{link[1]}</a>'

    return re.sub(r"\[([^]]+)\]\((\.\./[^)#]*)([^)]*)\)", rewrite, markdown)


def on_post_build(config: MkDocsConfig) -> None:
    shutil.copy(ROOT / "scripts" / "site.css", config.site_dir)
    for path in linked:
        # With this extension, a browser shows the file instead of downloading it.
        copy = pathlib.Path(config.site_dir, "source", f"{path}.txt")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, copy)
