"""Make a website from pages that are written for GitHub (see mkdocs.yml).

The sections of docs/README.md become the navigation, and headings get GitHub's anchors.
A link to a file outside docs/ points to MUSTER_SOURCE_URL/PATH. Without that environment variable, the page shows the path instead.
"""
import os
import pathlib
import posixpath
import re
from typing import Any

LINK = re.compile(r"\[((?:[^\[\]\n]|\[[^\]\n]*\])*)\]\(([^):\s]+)\)")


def github_anchor(heading: str, _separator: str) -> str:
    return re.sub(r"[^\w -]", "", heading.strip().lower()).replace(" ", "-")


def on_config(config: Any) -> Any:
    index = pathlib.Path(config["docs_dir"], "README.md").read_text()
    config["nav"] = [{"Overview": "README.md"}]
    for section in index.split("\n## ")[1:]:
        pages = re.findall(r"^(?:-|\d+\.) \[(.+?)\]\((\w[^)#]*\.md)\)", section, re.M)
        config["nav"].append({section.partition("\n")[0]: [{title.replace("`", ""): path} for title, path in pages]})
    config["mdx_configs"]["toc"]["slugify"] = github_anchor
    return config


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    root = pathlib.Path(config["docs_dir"]).parent
    source_url = os.environ.get("MUSTER_SOURCE_URL")

    def rewrite(link: re.Match[str]) -> str:
        name, mark, anchor = link[2].partition("#")
        path = posixpath.normpath(posixpath.join("docs", posixpath.dirname(page.file.src_uri), name))
        # A broken link stays as it is, so that --strict reports it.
        if not name or not (root / path).exists() or (path.startswith("docs/") and files.get_file_from_path(path.removeprefix("docs/"))):
            return link[0]
        return f"[{link[1]}]({source_url}/{path}{mark}{anchor})" if source_url else f"{link[1]} (`{path}` in the source)"
    return LINK.sub(rewrite, markdown)
