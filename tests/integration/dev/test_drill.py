"""The drill's fixed stories, with real nodes."""

import pathlib
import shlex

import drill
from drill import sandbox
from drill.play import Job, play
from drill.story import read_story
from drill.world import Programs
from harness.testing import ProcessTest, program
from harness.timers import real_timers

STORIES = pathlib.Path(drill.__file__).with_name("stories")
# Only a failing story waits that long.
PATIENCE_SECONDS = 60


@real_timers
class FixedStories(ProcessTest):
    def holds(self, path):
        story = read_story(path.read_text())
        for name in story.parts:
            if why := sandbox.why_not(name):
                self.skipTest(f"{name}: {why}")
        kith = program().resolve()
        outcome = play(
            Job(story, Programs(kith, kith), patience=PATIENCE_SECONDS, stops_at_known=True, is_verbose=True)
        )
        self.assertEqual(outcome.error, "")
        self.assertIsNone(outcome.finding)
        self.assertEqual(outcome.refusals, [])
        self.assertEqual(outcome.story.steps, story.steps, "a step did not apply")
        self.assertTrue(outcome.held, "nothing was checked")


for each in sorted(STORIES.glob("*.story")):
    setattr(FixedStories, "test_" + each.stem.replace("-", "_"), lambda self, path=each: self.holds(path))


class BrokenProgram(ProcessTest):
    def test_a_disable_that_only_says_so_is_found(self):
        script = f'#!/bin/sh\n[ "$1 $2" = "users disable" ] || exec {shlex.quote(str(program().resolve()))} "$@"\n'
        story = read_story("topology one-node\nlog-in bob a\ndisable ann a\nlog-out bob a")
        outcome = play(Job(story, Programs(self.run_.path("kith", script, 0o755))))
        self.assertEqual(outcome.error, "")
        self.assertIn("after disable, ann's login works at a", str(outcome.finding))
        self.assertEqual(outcome.story.steps, story.steps[:2])
        self.assertEqual(outcome.held["session works"], 2)
