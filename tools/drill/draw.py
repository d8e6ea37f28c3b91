"""Chooses stories by a seed.

Each story has only a few parts (swarm testing: Groce et al., ISSTA 2012), so that they meet again and again in it.
"""

import collections
import contextlib
import itertools
import random
from typing import Iterator, Sequence

from .parts import USERS, parts, topologies, why_not_together, with_needs
from .story import Step, Story
from .world import World

STEPS = 18
# Gifts come first, so that a fault finds something to break.
CALM_STEPS = 3
CANDIDATES = 12
MOST_DRAWS = 2000


def _cast(dice: random.Random, usable: Sequence[str], wanted: Sequence[str]) -> Story:
    features = [name for name in usable if parts()[name].folder == "features"]
    events = [name for name in usable if name not in features]
    for _ in range(MOST_DRAWS):
        topology = dice.choice([name for name in wanted if name in topologies()] or list(topologies()))
        names = [name for name in wanted if name in parts()]
        # A feature's acts take milliseconds, and an event's take seconds.
        for choice, count in ((features, dice.randint(2, 4)), (events, dice.randint(1, 3))):
            fitting = [name for name in choice if not why_not_together(topology, with_needs([name]))]
            # Wanted parts mostly stay among themselves, or their acts would seldom follow each other.
            count = int(dice.random() < 0.2) if set(names) & set(choice) else count
            names += dice.sample(fitting, min(count, len(fitting)))
        names = with_needs(names)
        if set(names) <= set(usable) and not why_not_together(topology, names):
            return Story(topology, names)
    raise ValueError(f"no story can have {' and '.join(wanted)} here")


def draw_casts(seed: int, usable: Sequence[str], wanted: Sequence[str] = ()) -> Iterator[Story]:
    """Stories without steps. Of a few candidates each is the one whose parts have met each other least so far.

    wanted: topologies to choose from, and parts that each has.
    """
    dice = random.Random(seed)
    met: collections.Counter[tuple[str, str]] = collections.Counter()
    unplayed = set(usable)

    def pairs(story: Story) -> list[tuple[str, str]]:
        return list(itertools.combinations([story.topology, *story.parts], 2))

    def novelty(story: Story) -> tuple[bool, float]:
        """A part that fits few topologies is seldom a candidate, so one that no story has had comes first."""
        strangeness = sum(1 / (1 + met[pair]) ** 2 for pair in pairs(story)) / len(story.parts) ** 1.5
        return bool(unplayed.intersection(story.parts)), strangeness

    while True:
        count = 1 if set(wanted) & set(parts()) else CANDIDATES
        story = max((_cast(dice, usable, wanted) for _ in range(count)), key=novelty)
        if unplayed and not wanted and unplayed.isdisjoint(story.parts):
            with contextlib.suppress(ValueError):  # it needs a part that is not usable here
                story = _cast(dice, usable, [min(unplayed)])
        met.update(pairs(story))
        unplayed.difference_update(story.parts)
        yield story


def draw_steps(dice: random.Random, world: World, story: Story) -> Iterator[Step]:
    """Proposes steps until the story has enough. One that does not apply is not added to it."""
    # Most steps are about one user and one node, so that they bear on each other.
    favorites = {USERS[0], dice.choice(world.nodes).name}

    def word(choices: Sequence[str]) -> str:
        return dice.choices(choices, [3 if each in favorites else 1 for each in choices])[0]

    for _ in range(MOST_DRAWS):
        if len(story.steps) >= STEPS:
            return
        is_calm = dice.random() < (0.9 if len(story.steps) < CALM_STEPS else 0.6)
        group = [part for part in world.parts.values() if (part.folder == "features") == is_calm]
        acts = [act for part in group for act in part.acts.values()]
        told = collections.Counter(step[0] for step in story.steps)
        act = dice.choices(acts, [act.weight / (1 + told[act.name]) for act in acts])[0] if acts else None
        if act and told[act.name] < act.most:
            nodes = [node.name for node in world.nodes]
            yield (act.name, *(word(choices or nodes) for choices in act.choices.values()))
