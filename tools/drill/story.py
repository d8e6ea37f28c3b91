"""A story as text, and what can be wrong with one.

    topology init
    parts logins users crashes
    log-in ann a          # ann logs in at a.
    disable ann b
"""

from __future__ import annotations

import codecs
import dataclasses

from .parts import act_named, part_of_act, parts, topologies, why_not_together, with_needs

Step = tuple[str, ...]  # an act's name, and a word for each of its parameters
NODE_NAMES = "abcdefgh"
RULES = {
    "taken": "What was taken away came back",
    "given": "What was given is gone",
    "configuration": "The last confirmed configuration is not in force",
    "budget": "The bill is above the budget",
    "residency": "Personal data has left its region",
    "warning": "Something was lost without a warning",
    "health": "The cluster is not healthy",
    "refused": "An undisturbed cluster refused an act",
}


@dataclasses.dataclass(frozen=True)
class Finding:
    rule: str
    kind: str  # of the fact
    act: str  # which gave it or took it away
    step: str  # the act after which it showed
    # other-site: the node does not share the write's store. unheard: it does, and cannot have got the write.
    # unjoined: likewise, and it has met no member since its disk was empty. written-alone: such a node made the write.
    # misread: the node's clock was ahead when it got the write, or loaded it from its disk. clock-ahead: in this step.
    # full-disk, read-only-disk, dated-ahead, origin-stopped, origin-replaced: what befell the node that made it.
    # previous-release: a node has that release now, or had it when the write was made.
    # misdated-start: a node has left that has started on a bad disk since its clock was wrong.
    # two-nodes-gone, all-disks-lost, wrong-clock: what has happened earlier in the story.
    circumstances: frozenset[str]
    topology: str
    detail: str

    @property
    def signature(self) -> tuple[str, str, str]:
        """Findings with the same one are taken for the same fault, and only the first is shrunk."""
        return self.rule, self.kind, self.step

    def __str__(self) -> str:
        circumstances = f" ({', '.join(sorted(self.circumstances))})" if self.circumstances else ""
        return f"{RULES[self.rule]}: after {self.step}, {self.detail}{circumstances}"


@dataclasses.dataclass
class Story:
    topology: str
    parts: list[str]
    steps: list[Step] = dataclasses.field(default_factory=list)

    def __str__(self) -> str:
        width = max((len(" ".join(step)) for step in self.steps), default=0)
        lines = [f"{' '.join(step):{width}}  # {act_named(step[0]).sentence(step[1:])}" for step in self.steps]
        return "\n".join([f"topology {self.topology}", " ".join(["parts", *self.parts]), *lines])

    def told_by(self, steps: list[Step]) -> Story:
        """Those steps, with only the parts that they need."""
        return Story(self.topology, with_needs([part_of_act()[step[0]] for step in steps]), steps)


def list_of_acts() -> str:
    lines = [
        "NODE is any node, VIA is one whose admin API answers, and AT is one that serves users.",
        "\nThe topologies and their nodes",
        *(f"  {name:40}  {', '.join(topology.nodes)}" for name, topology in topologies().items()),
    ]
    for name, part in parts().items():
        lines.append(f"\n{name}")
        for act in part.acts.values():
            words = [
                "|".join(dict.fromkeys(choices)) or parameter.upper() for parameter, choices in act.choices.items()
            ]
            lines.append(f"  {' '.join([act.name, *words]):40}  {act.sentence(words)}")
    return "\n".join(lines)


def _check_step(step: Step, nodes: str) -> None:
    if step[0] not in part_of_act():
        raise ValueError(f"there is no act {step[0]}; --acts lists them")
    choices = act_named(step[0]).choices
    if len(step) - 1 != len(choices):
        raise ValueError(f"{step[0]} takes {' '.join(choices).upper() or 'nothing'}")
    for word, allowed in zip(step[1:], choices.values()):
        if allowed and word not in allowed:
            raise ValueError(f"{word} is none of {', '.join(allowed)}")
        if not allowed and word not in tuple(nodes):
            raise ValueError(f"there is no node {word}; the story has {', '.join(nodes)}")


def text_of(saved: bytes) -> str:
    """As an editor or a shell has saved it. Only a comment has a use for more than ASCII."""
    is_wide = saved.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return saved.decode("utf-16" if is_wide else "utf-8", errors="replace")


def read_story(text: str) -> Story:
    """A ValueError says what is wrong. The parts of its steps need not be listed."""
    lines = [line.partition("#")[0].split() for line in text.removeprefix("\ufeff").splitlines()]
    named = [" ".join(words[1:]) for words in lines if words[:1] == ["topology"]]
    if len(named) > 1:
        raise ValueError("it has more than one line `topology NAME`")
    if not named or named[0] not in topologies():
        raise ValueError(f"it needs a line `topology NAME`, with one of {', '.join(topologies())}")
    story = Story(named[0], [])
    nodes = NODE_NAMES if ["add-node"] in lines else topologies()[story.topology].nodes
    for number, words in enumerate(lines, 1):
        try:
            if words[:1] == ["parts"]:
                story.parts += words[1:]
                if unknown := set(words[1:]) - set(parts()):
                    raise ValueError(f"there is no part {min(unknown)}")
            elif words and words[0] != "topology":
                _check_step(tuple(words), nodes)
                story.steps.append(tuple(words))
        except ValueError as problem:
            raise ValueError(f"line {number}: {problem}") from None
    story.parts = with_needs(story.parts + story.told_by(story.steps).parts)
    if why := why_not_together(story.topology, story.parts):
        raise ValueError(why)
    return story
