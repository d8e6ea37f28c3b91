#!/usr/bin/env python3
"""Rewrites the key reference from a program's own table of keys: keys.py PROGRAM [FOLDER].

`kith config schema -o markdown` prints one table. This splits it by block into the pages of docs/reference/keys.
"""

import pathlib
import re
import subprocess
import sys
from typing import NamedTuple

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "docs" / "reference" / "keys"
LEGEND = "`[]` stands for an item of a list and `<name>` for a name of your choice."
NOTICE = "<!-- Written by tools/docs/keys.py. Change the key in the code, and run that. -->"
TYPED_LISTS = ("apps", "caches", "connectors")


class Page(NamedTuple):
    title: str
    guide: str  # below docs/guides
    blocks: str  # top-level keys, and LIST:TYPE for the entries of a typed list


PAGES = {
    "node": Page(
        "The node", "install", "version compatibility include features workers node control configuration health logger"
    ),
    "http": Page("Listener, TLS and pages", "load-balancers", "http tls pages"),
    "session": Page("Sessions", "login", "session users singleLogout assertions signals"),
    "control-plane": Page("Control plane", "control-plane", "admin cluster server storage"),
    "clusters": Page("Clusters", "discovery", "clusters events"),
    "caches": Page("Caches", "redis-endpoint", "caches caches:cluster caches:redis"),
    "telemetry": Page("Telemetry", "telemetry", "telemetry"),
    "oidc-connector": Page("OpenID Connect connector", "login", "connectors connectors:oidc"),
    "oauth-connector": Page("GitHub and OAuth 2.0 connectors", "github", "connectors:github connectors:oauth2"),
    "workload-connector": Page("Workload connector", "api-clients", "connectors:workload"),
    "saml-connector": Page("SAML connector", "saml-connector", "connectors:saml"),
    "ldap-connector": Page("LDAP and local connectors", "ldap-connector", "connectors:ldap connectors:local"),
    "continuity": Page("Continuity connector", "continuity", "connectors:continuity"),
    "proxy": Page("Reverse proxy", "applications", "apps apps:proxy"),
    "forward-auth": Page("Forward auth", "forward-auth", "apps:forwardAuth"),
    "oidc-provider": Page("OpenID provider", "oidc-provider", "oidcProvider apps:oidc"),
    "saml-provider": Page("SAML provider", "saml-provider", "samlProvider apps:saml"),
    "ldap-provider": Page("LDAP provider", "ldap-provider", "ldapProvider"),
    "llm": Page("LLM gateway", "llm-gateway", "llm providers resilience"),
    "mcp": Page("MCP gateway", "mcp-gateway", "mcpProvider apps:mcpProxy apps:mcpBridge"),
    "account": Page("Account page", "account", "account"),
    "hooks": Page("Hooks", "hooks", "hooks apis"),
    "unsupported": Page(
        "Unsupported blocks",
        "from-maverics",
        "serviceExtensions orchestratorGroups appgateways authProviders authproviders attrproviders "
        "authProvider listenAddress",
    ),
}


def split_by_block(rows: list[str]) -> dict[str, list[str]]:
    """A typed list has the keys of one type after another, each beginning with `name` and `type`."""
    blocks: dict[str, list[str]] = {}
    block = ""
    for row, following in zip(rows, [*rows[1:], ""]):
        key = row.split("`")[1]
        top = re.split(r"[.\[]", key)[0]
        if top not in TYPED_LISTS or key == top:
            block = top
        elif key == f"{top}[].name":
            block = top + ":" + re.split(r"[ ,]", following.split(" | ")[1])[0]
        blocks.setdefault(block, []).append(row)
    return blocks


def label(block: str) -> str:
    return " of the type ".join(f"`{part}`" for part in block.split(":"))


def page_text(page: Page, head: list[str], blocks: dict[str, list[str]]) -> str:
    lines = [f"# Keys: {page.title}", "", NOTICE, ""]
    lines += [f"{LEGEND} See also the [guide](../../guides/{page.guide}.md) and [all blocks](README.md)."]
    single = [blocks[block][0] for block in page.blocks.split() if len(blocks[block]) == 1]
    if single:
        lines += ["", *head, *single]
    for block in page.blocks.split():
        if len(blocks[block]) > 1:
            lines += ["", f"## {label(block)}", "", *head, *blocks[block]]
    return "\n".join(lines) + "\n"


def index_text() -> str:
    lines = ["# All keys", "", NOTICE, "", "[Configuration](../configuration.md) has the syntax of the file.", ""]
    lines += ["| Page | Blocks |", "|---|---|"]
    for name, page in PAGES.items():
        lines.append(f"| [{page.title}]({name}.md) | {', '.join(map(label, page.blocks.split()))} |")
    return "\n".join(lines) + "\n"


def rewrite(program: str, folder: pathlib.Path) -> None:
    table = subprocess.check_output([program, "config", "schema", "-o", "markdown"], text=True, timeout=60).splitlines()
    head, blocks = table[:2], split_by_block(table[2:])
    differing = set(blocks) ^ {block for page in PAGES.values() for block in page.blocks.split()}
    if differing:
        sys.exit(f"PAGES of {__file__} and the program differ in these blocks: {', '.join(sorted(differing))}")
    texts = {"README.md": index_text()} | {f"{name}.md": page_text(page, head, blocks) for name, page in PAGES.items()}
    folder.mkdir(exist_ok=True)
    for path in folder.glob("*.md"):
        if path.name not in texts and NOTICE in path.read_text():
            path.unlink()
    for name, text in texts.items():
        (folder / name).write_text(text)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    rewrite(sys.argv[1], pathlib.Path(sys.argv[2]) if len(sys.argv) == 3 else FOLDER)
