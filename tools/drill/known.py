"""The faults that the drill has found and that are not mended yet. It counts them and goes on.

An entry matches as little as it can, so that it hides no other fault. It has a story in stories/known/ that shows it.
When the fault is mended, delete the entry and move its story to stories/, where it has to pass.
While the previous release has the fault, keep the entry for the circumstance "previous-release" alone, and add the part
`releases` to its story here.
"""

from __future__ import annotations

import dataclasses
import pathlib
from typing import Optional, Sequence

from .story import Finding, Story


@dataclasses.dataclass
class Known:
    """A finding matches if it has one of the values of each field that is not empty."""

    name: str
    rules: Sequence[str]
    kinds: Sequence[str] = ()
    acts: Sequence[str] = ()  # which gave the fact or took it away
    steps: Sequence[str] = ()  # after which it shows
    topologies: Sequence[str] = ()
    circumstances: Sequence[str] = ()  # it has all of these
    words: str = ""  # of its message
    earlier: Sequence[str] = ()  # acts that the story has in this order

    @property
    def story_file(self) -> pathlib.Path:
        return pathlib.Path(__file__).parent / "stories" / "known" / f"{self.name}.story"

    def matches(self, finding: Finding, story: Story) -> bool:
        fields = zip(
            (self.rules, self.kinds, self.acts, self.steps, self.topologies),
            (finding.rule, finding.kind, finding.act, finding.step, finding.topology),
        )
        told = (step[0] for step in story.steps)
        return (
            all(not allowed or value in allowed for allowed, value in fields)
            and finding.circumstances.issuperset(self.circumstances)
            and self.words in finding.detail
            and all(act in told for act in self.earlier)
        )


BARS = ["disable", "disable-leaver", "erase-leaver", "scim-deactivate", "scim-delete"]

KNOWN = [
    # Versions of the configuration
    Known(
        "an-import-installs-a-foreign-configuration",
        ["configuration"],
        steps=["import-from-staging", "roll-back"],
        circumstances=["previous-release"],
        earlier=["import-from-staging"],
    ),
    Known(
        "a-restore-undoes-a-later-apply",
        ["configuration"],
        steps=["restore", "import-rows", "roll-back"],
        circumstances=["previous-release", "all-disks-lost"],
    ),
    Known(
        "a-hot-restart-does-not-check-the-version",
        ["health"],
        ["hot restart"],
        circumstances=["previous-release"],
        earlier=["remove-secret"],
    ),
    # Empty disks
    Known(
        "an-empty-node-serves-alone",
        ["taken", "configuration", "budget"],
        circumstances=["previous-release", "unjoined"],
    ),
    Known(
        "an-empty-node-confirms-alone",
        ["taken", "configuration", "warning"],
        circumstances=["previous-release", "written-alone", "unheard"],
    ),
    Known("an-empty-node-takes-an-apply", ["configuration"], circumstances=["previous-release", "written-alone"]),
    Known(
        "the-schedule-deletes-the-last-good-backup",
        ["given"],
        ["backup of a key"],
        circumstances=["previous-release", "all-disks-lost"],
    ),
    Known(
        "the-audit-log-is-lost-with-a-node",
        ["given"],
        ["audit entry"],
        circumstances=["previous-release", "origin-replaced"],
    ),
    # What is forgotten
    Known(
        "a-disable-on-a-full-disk-is-forgotten",
        ["taken"],
        ["login", "personal key", "personal admin token", "MCP account"],
        BARS,
        circumstances=["previous-release", "full-disk", "origin-stopped"],
    ),
    Known(
        "a-repaired-disk-is-still-called-read-only",
        ["health"],
        ["read-only disk"],
        topologies=["init"],
        circumstances=["previous-release"],
        words="kith.db.state/probe.",
    ),
    Known(
        "adding-a-journal-forgets-revocations",
        ["taken"],
        ["bearer token"],
        steps=["add-journal-at-once"],
        circumstances=["previous-release"],
    ),
    Known(
        "adding-a-journal-forgets-grants",
        ["given"],
        ["grant", "MCP account", "certificate", "ID token"],
        steps=["add-journal-at-once"],
        circumstances=["previous-release"],
    ),
    Known(
        "a-wrong-clock-ends-a-root",
        ["given"],
        ["session", "MCP account"],
        steps=["jump-clock", "set-clock", "replace-roots"],
        circumstances=["previous-release", "clock-ahead"],
        earlier=["replace-roots"],
    ),
    Known("a-wrong-clock-and-a-bad-disk-keep-a-node-out", ["health"], ["membership"], circumstances=["misdated-start"]),
    Known("a-wrong-clock-drops-a-login", ["given"], ["session"], circumstances=["previous-release", "misread"]),
    Known(
        "a-wrong-clock-drops-a-logout",
        ["taken"],
        ["session"],
        ["log-out"],
        circumstances=["previous-release", "misread"],
    ),
    Known(
        "a-change-dated-in-the-future-is-hidden",
        ["given"],
        ["audit entry"],
        circumstances=["previous-release", "dated-ahead"],
    ),
    Known(
        "a-clock-that-is-behind-hides-a-change",
        ["given"],
        ["audit entry"],
        circumstances=["previous-release", "wrong-clock"],
    ),
    Known(
        "an-export-with-scim-rows-cannot-be-imported",
        ["refused"],
        ["import-rows"],
        circumstances=["previous-release"],
        words="generation: expected at most",
    ),
    Known(
        "no-leader-once-two-voters-are-gone",
        ["health"],
        ["readiness"],
        topologies=["active-passive"],
        words="no_majority",
        circumstances=["previous-release", "two-nodes-gone"],
    ),
    # ACME
    Known(
        "a-leaked-certificate-stays-in-use",
        ["taken"],
        ["leaked certificate"],
        ["answer-leak"],
        circumstances=["previous-release"],
    ),
    Known(
        "a-replaced-certificate-returns",
        ["taken"],
        ["replaced certificate"],
        steps=["change-domains"],
        circumstances=["previous-release"],
    ),
    # Sites
    Known(
        "personal-data-reaches-every-region", ["residency"], topologies=["regions"], circumstances=["previous-release"]
    ),
    Known(
        "a-disable-holds-at-one-site",
        ["taken"],
        acts=BARS,
        topologies=["tiers", "sticky"],
        circumstances=["other-site", "previous-release"],
    ),
    Known(
        "a-removal-from-a-group-holds-at-one-site",
        ["taken"],
        ["group", "personal admin token"],
        ["leave-group"],
        topologies=["regions", "tiers"],
        circumstances=["previous-release"],
    ),
    Known(
        "an-admin-token-returns-in-another-region",
        ["taken"],
        ["personal admin token"],
        ["scim-deactivate"],
        ["scim-activate"],
        ["regions"],
        ["previous-release"],
    ),
    # SCIM's groups
    Known(
        "an-admin-token-outlasts-a-removal-from-its-group",
        ["taken"],
        ["personal admin token"],
        ["leave-group"],
        circumstances=["previous-release"],
    ),
    Known(
        "a-newcomer-gets-the-groups-of-a-leaver",
        ["taken"],
        ["leaver's group"],
        steps=["reuse-name"],
        circumstances=["previous-release"],
    ),
]


def known_as(finding: Finding, story: Story) -> Optional[Known]:
    return next((each for each in KNOWN if each.matches(finding, story)), None)
