"""The drill's own logic, without nodes: stories as text, drawing, shrinking, the model and its two lists."""

import contextlib
import dataclasses
import io
import itertools
import pathlib
import re
import sys
import tempfile
import unittest
from unittest import mock

import drill
from drill.__main__ import options_given
from drill.admitted import ADMITTED
from drill.campaign import Campaign
from drill.check import Checker, expectation
from drill.draw import draw_casts
from drill.features import groups, users
from drill.known import KNOWN, Known, known_as
from drill.model import Fact, Model, Scope, Store, Write, of
from drill.parts import Part, Skip, check_names, part_of_act, parts, topologies, why_not_together
from drill.play import Outcome
from drill.shrink import MOST_TRIES, shrink
from drill.story import Finding, list_of_acts, read_story, text_of
from drill.world import Broken, Programs, World

HERE = pathlib.Path(drill.__file__).parent
ROOT = HERE.parents[1]


class Stories(unittest.TestCase):
    def test_a_printed_story_reads_as_itself(self):
        story = read_story("\ufefftopology init\r\nparts pauses\r\n\r\nend-key delete b  # a remark\r\nkill-all\r\n")
        self.assertEqual(story.parts, ["auth-keys", "restarts", "crashes", "pauses"])
        self.assertIn("end-key delete b  # The operator has b delete a key.", str(story))
        self.assertEqual(read_story(str(story)), story)

    def test_a_mistake_is_named(self):
        for text, message in {
            "log-in ann a": "it needs a line `topology NAME`",
            "topology init\nlogin ann a": "line 2: there is no act login",
            "topology init\nlog-in ann": "line 2: log-in takes USER AT",
            "topology init\nlog-in eve a": "line 2: eve is none of ann, bob",
            "topology one-node\nlog-in ann b": "line 2: there is no node b; the story has a",
            "topology init\nlog-in ann ab": "line 2: there is no node ab; the story has a, b, c",
            "topology init\ntopology tiers": "more than one line `topology NAME`",
            "topology init\nparts fire": "line 2: there is no part fire",
            "topology one-node\npause a": "pauses does not fit the topology one-node",
        }.items():
            with self.subTest(text), self.assertRaisesRegex(ValueError, re.escape(message)):
                read_story(text)

    def test_a_node_that_is_added_can_be_named(self):
        self.assertEqual(read_story("topology init\nadd-node\nstop d").steps[-1], ("stop", "d"))

    def test_a_file_reads_alike_in_each_encoding(self):
        text = "topology init\r\nstop a  # caf\u00e9\r\n"
        for encoding in ("utf-8", "utf-8-sig", "utf-16", "cp1252"):
            self.assertEqual(read_story(text_of(text.encode(encoding))), read_story(text), encoding)

    def test_the_long_stories_can_be_read(self):
        stories = [read_story(path.read_text()) for path in (HERE / "stories/long").glob("*.story")]
        told = {name for story in stories for name in story.parts}
        self.assertLessEqual({"storage-keys", "cache-keys", "provider-keys", "assertions", "clocks"}, told)

    def test_the_list_of_acts_has_their_arguments(self):
        self.assertRegex(list_of_acts(), r"\nbackups\n(  .*\n)*  restore merge\|overwrite VIA +The operator restores")

    def test_each_act_has_a_name_of_its_own_and_a_sentence(self):
        acts = [act for part in parts().values() for act in part.acts.values()]
        self.assertEqual(len(acts), len(part_of_act()))
        for act in acts:
            self.assertTrue(act.sentence(list(act.choices)).endswith("."), act.name)


class Options(unittest.TestCase):
    def test_options_that_do_not_go_together_are_refused(self):
        story = str(KNOWN[0].story_file)
        for arguments, message in {
            ("--with", "scim", story): "--with is for random stories",
            ("--with", "scim", "--known"): "--with is for random stories",
            ("--known", story): "--known takes no STORY",
            ("--shrink",): "--shrink needs a STORY",
        }.items():
            with self.subTest(arguments), mock.patch("sys.argv", ["drill", "--bin", sys.executable, *arguments]):
                with contextlib.redirect_stderr(io.StringIO()) as output, self.assertRaises(SystemExit):
                    options_given()
                self.assertIn(message, output.getvalue())


class NewParts(unittest.TestCase):
    def test_a_mistake_in_an_act_is_named(self):
        def wave(world, where):
            """Somebody waves."""

        def nod(world, via):
            pass

        with self.assertRaisesRegex(TypeError, "the parameter where of the act wave is none of user, node, via, at"):
            Part().act()(wave)
        with self.assertRaisesRegex(TypeError, "the act nod needs a docstring"):
            Part().act()(nod)

    def test_a_wrong_or_taken_name_is_refused(self):
        with self.assertRaisesRegex(TypeError, "mine names mcp_accounts, which is no part"):
            check_names({**parts(), "mine": Part(needs=["mcp_accounts"])})
        with self.assertRaisesRegex(TypeError, "both agent-keys and mine have an act make-agent-key"):
            check_names({**parts(), "mine": parts()["agent-keys"]})


class Drawing(unittest.TestCase):
    def casts(self, seed, *wanted):
        return list(itertools.islice(draw_casts(seed, list(parts()), wanted), 40))

    def test_a_seed_gives_the_same_stories_and_they_use_everything(self):
        casts = self.casts(1)
        self.assertEqual(casts, self.casts(1))
        self.assertNotEqual(casts, self.casts(2))
        self.assertEqual({cast.topology for cast in casts}, set(topologies()))
        self.assertEqual({name for cast in casts for name in cast.parts}, set(parts()))
        self.assertFalse(any(why_not_together(cast.topology, cast.parts) for cast in casts))

    def test_what_is_wanted_is_in_each_story_or_is_refused(self):
        self.assertTrue(
            all(cast.topology == "tiers" and "scim" in cast.parts for cast in self.casts(1, "tiers", "scim"))
        )
        with self.assertRaisesRegex(ValueError, "no story can have one-node and pauses"):
            self.casts(1, "one-node", "pauses")


class Shrinking(unittest.TestCase):
    NOISE = ["make-key a", "log-in bob b", "pause c", "resume", "spend a"]
    CAUSE = ["fill-disk a", "disable ann a", "hot-restart a"]

    def test_only_the_cause_is_left(self):
        story = read_story("\n".join(["topology init", *(line for step in self.CAUSE for line in [*self.NOISE, step])]))
        cause, tries = read_story("\n".join(["topology init", *self.CAUSE])), []

        def fails(shorter):
            tries.append(shorter)
            return shorter if set(cause.steps) <= set(shorter.steps) else None

        self.assertEqual(shrink(story, fails), cause)
        self.assertLessEqual(len(tries), MOST_TRIES)

    def test_the_tries_are_bounded(self):
        story, tries = read_story("\n".join(["topology init", *self.NOISE * 20])), []
        self.assertEqual(shrink(story, tries.append, most_tries=5), story)
        self.assertEqual(len(tries), 5)


class Campaigns(unittest.TestCase):
    STORY = read_story("topology init\nmake-key a\nlog-in ann a\ndisable ann a")
    FINDING = Finding("taken", "login", "disable", "disable", frozenset(), "init", "it works")

    def campaign(self, failing_plays):
        """Runs for a minute, in which each play takes 25 seconds. Returns the number of plays and the output."""
        plays, output = [], io.StringIO()

        def play(job):
            plays.append(job)
            if len(plays) == 2:
                self.assertIn("1-1.story", output.getvalue(), "the finding is told before any replay")
            return Outcome(self.STORY, self.FINDING if len(plays) <= failing_plays else None)

        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(output):
            with mock.patch("drill.campaign.play", play), mock.patch("drill.campaign.time") as clock:
                clock.monotonic = lambda: 25 * len(plays)
                campaign = Campaign(Programs("kith"), 1, itertools.repeat(self.STORY), pathlib.Path(folder))
                campaign.run(minutes=1, jobs=1, ends_at_first=True)
        return len(plays), output.getvalue() + campaign.summary(["init", "users"])

    def test_no_replay_begins_after_the_deadline(self):
        plays, output = self.campaign(failing_plays=100)
        self.assertEqual(plays, 3)
        self.assertRegex(output, r"--shrink \S+/1-1.story")
        self.assertIn("1 story, 3 steps, 0 checks; 0 known faults, 1 new", output)

    def test_the_acts_of_a_wanted_part_are_counted(self):
        _, output = self.campaign(failing_plays=1)
        self.assertEqual(re.findall("played, (.*)", output), ["1 time: disable", "0 times: enable"])

    def test_a_story_that_does_not_fail_again_is_not_shrunk(self):
        plays, output = self.campaign(failing_plays=1)
        self.assertEqual(plays, 2)
        self.assertIn("It did not fail in the same way when played again.", output)

    def test_a_finding_counts_only_if_the_story_holds_with_the_control(self):
        control_fails = [True, False]

        def play(job):
            fails = job.programs.present == "planted" or control_fails.pop(0)
            return Outcome(self.STORY, self.FINDING if fails else None)

        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as output:
            with mock.patch("drill.campaign.play", play):
                campaign = Campaign(Programs("planted"), 1, itertools.repeat(self.STORY), pathlib.Path(folder))
                campaign.control = Programs("plain")
                campaign.run(minutes=1, jobs=1, ends_at_first=True)
        self.assertIn("1-1.story does not count", output.getvalue())
        self.assertEqual((campaign.stories, len(campaign.findings)), (2, 1))

    def ended(self, outcomes, control=None):
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as output:
            with mock.patch("drill.campaign.play", side_effect=outcomes):
                campaign = Campaign(Programs("kith"), 1, itertools.repeat(self.STORY), pathlib.Path(folder))
                campaign.control = control
                campaign.run(minutes=1, jobs=1, ends_at_first=True)
        return output.getvalue() + campaign.summary()

    def test_a_chance_failure_is_no_found_plant(self):
        fails, holds = Outcome(self.STORY, self.FINDING), Outcome(self.STORY)
        output = self.ended([fails, holds, holds, fails, holds, fails, holds], Programs("plain"))
        self.assertIn("1-1.story does not count: it did not fail in the same way", output)
        self.assertRegex(output, "2 stories, .* 1 new$")

    def test_an_error_is_no_new_fault(self):
        output = self.ended([Outcome(self.STORY, error="Traceback\nKeyError: 1")])
        self.assertIn("ERROR: KeyError: 1", output)
        self.assertTrue(output.endswith("0 new; 1 error"), output)


@dataclasses.dataclass(eq=False)
class Member:
    site: int = 0
    is_cut_off: bool = False
    met: set = dataclasses.field(default_factory=set)
    unjoined: set = dataclasses.field(default_factory=set)


class Expectations(unittest.TestCase):
    def setUp(self):
        self.a, self.b, self.model = Member(), Member(), Model()
        self.key = self.model.add(Fact("key", None, "ann", given=[self.write(self.a, self.b)]), self.a)

    def write(self, *having, confirmed=True, everywhere=False):
        sets = [set(having) for _ in range(3)]
        self.model.writes.append(Write("act", Store.ROWS, Scope.SITE, having[0], confirmed, everywhere, *sets))
        return self.model.writes[-1]

    def expected(self, node, fact=None):
        found = expectation(fact or self.key, node)
        return found and ("works" if found.works else "refused, or a warning" if found.unless else "refused")

    def test_a_gift_holds_where_it_is_known(self):
        self.assertEqual((self.expected(self.b), self.expected(Member())), ("works", None))

    def test_a_node_that_is_cut_off_is_excused_until_it_hears(self):
        self.b.is_cut_off = True
        self.key.taken.append(self.write(self.a, confirmed=False))
        self.assertEqual((self.expected(self.a), self.expected(self.b)), ("refused", None))
        self.model.spread(self.a, self.b)
        self.assertEqual(self.expected(self.b), "refused")

    def test_a_budget_holds_in_a_partition(self):
        self.b.is_cut_off, self.key.rule = True, "budget"
        self.key.taken.append(self.write(self.a, confirmed=False))
        self.assertEqual(self.expected(self.b), "refused")

    def test_a_node_that_starts_alone_has_to_warn_of_an_unconfirmed_write_too(self):
        self.key.taken.append(self.write(self.a, confirmed=False))
        self.key.taken[0].missed_by.add(self.b)
        self.assertEqual(self.expected(self.b), "refused, or a warning")

    def test_an_old_disk_needs_a_warning_and_an_empty_one_has_no_excuse(self):
        self.key.taken.append(self.write(self.a))
        self.assertEqual(self.expected(self.b), "refused, or a warning")
        self.assertEqual(self.expected(Member(unjoined={Scope.SITE})), "refused")

    def test_a_write_outlives_a_stop_and_not_the_last_disk(self):
        self.key.taken.append(self.write(self.a))
        self.model.stopped(self.a, lambda store: False)
        self.model.started(self.a)
        self.assertEqual(self.expected(self.a), "refused")
        self.model.stopped(self.a, lambda store: True)
        self.model.replace_disk(self.a)
        self.model.started(self.a)
        self.assertIsNone(self.expected(self.a))

    def test_another_site_is_bound_only_by_what_is_promised_everywhere(self):
        self.key.taken.append(self.write(self.a))
        self.assertIsNone(self.expected(Member(site=1)))
        self.key.taken.append(self.write(self.a, everywhere=True))
        self.assertEqual(self.expected(Member(site=1)), "refused")

    def test_what_is_given_in_ignorance_of_a_revocation_may_end(self):
        self.model.sweep(of(user="ann"), self.write(self.a, confirmed=False))
        later = {node: self.model.add(Fact("key", None, "ann"), node) for node in (self.a, self.b)}
        self.assertEqual([self.expected(node, fact) for node, fact in later.items()], ["works", None])

    def test_a_revocation_by_an_unnoticed_wrong_clock_promises_nothing(self):
        write = self.write(self.a, self.b)
        write.is_misdated = True
        self.model.sweep(of(user="ann"), write)
        self.assertIsNone(self.expected(self.a))


class WithoutProcesses(unittest.TestCase):
    """The world's own bookkeeping, with one node that is a stand-in."""

    def setUp(self):
        with mock.patch("drill.world.MockProvider"), mock.patch("drill.world.Upstream"):
            self.world = World(mock.Mock(), Programs("kith"), topologies()["one-node"], {}, None)
        sound = dict(is_old=False, is_ahead=False, has_wrong_clock=False, disk_fault="")
        self.node = mock.Mock(met=set(), unjoined=set(), **sound)
        self.world.nodes, self.world.settling_seconds = [self.node], 0

    def test_the_path_tells_the_previous_release_unless_the_present_program_stands_in_for_it(self):
        new, old = pathlib.Path("new/kith"), pathlib.Path("old/kith")
        self.assertEqual([Programs(new, old).is_previous(one) for one in (new, old)], [False, True])
        self.assertEqual([Programs(new, previous).is_previous(new) for previous in (new, None)], [False, False])

    def test_the_previous_release_excuses_only_its_own_time(self):
        story = read_story("topology one-node\nparts releases\nreuse-name a")
        self.world.act = "reuse-name"

        def is_known(write):
            self.world.model.facts = [Fact("leaver's group", lambda node: True, taken=[write])]
            (finding,) = Checker(self.world, story, 0).findings()
            return bool(known_as(finding, story))

        mended = Known("x", ["taken"], ["leaver's group"], circumstances=["previous-release"])
        with mock.patch("drill.check.KNOWN_PATIENCE_SECONDS", 0), mock.patch("drill.known.KNOWN", [mended]):
            self.node.is_old = True
            before = self.world.write(Store.ROWS, self.node)
            self.node.is_old = False
            after = self.world.write(Store.ROWS, self.node)
            self.assertEqual((is_known(before), is_known(after)), (True, False))
            self.node.is_old = True
            self.assertTrue(is_known(after))

    def test_nobody_leaves_a_group_by_an_unnoticed_wrong_clock(self):
        self.node.has_wrong_clock = True
        with self.assertRaises(Skip):
            groups.leave_group(self.world, "ann", self.node)

    def test_a_bar_on_a_read_only_disk_needs_a_warning(self):
        self.node.disk_fault = "read-only"
        users.bar(self.world, "ann", self.node, False, False)
        self.node.complains_of_disk.return_value = False
        with self.assertRaisesRegex(Broken, "does not say that its disk is read-only"):
            users.bar(self.world, "bob", self.node, False, False)


class Lists(unittest.TestCase):
    def test_each_exception_is_admitted_in_these_words(self):
        text = " ".join(
            re.sub(r"\[(.*?)\]\(.*?\)", r"\1", (ROOT / "SECURITY.md").read_text()).replace("**", "").split()
        )
        for each in ADMITTED:
            self.assertIn(each.words, text.partition("## What is not promised")[2])

    def test_each_known_fault_has_a_story_and_names_what_exists(self):
        self.assertEqual({each.story_file for each in KNOWN}, set((HERE / "stories/known").glob("*.story")))
        for each in KNOWN:
            with self.subTest(each.name):
                read_story(each.story_file.read_text())
                acts = {*each.acts, *each.steps, *each.earlier} - {"the recovery"}
                self.assertLessEqual(acts, set(part_of_act()))
                self.assertLessEqual(set(each.topologies), set(topologies()))

    def test_a_known_fault_hides_nothing_beside_it(self):
        known = Known("x", ["taken"], ["login"], circumstances=["full-disk"], earlier=["fill-disk", "disable"])
        finding = Finding("taken", "login", "disable", "start", frozenset(["full-disk"]), "init", "")
        story = read_story("topology init\nfill-disk a\nstop b\ndisable ann a")
        self.assertTrue(known.matches(finding, story))
        self.assertFalse(known.matches(finding, read_story("topology init\ndisable ann a\nfill-disk a")))
        for change in ({"rule": "given"}, {"kind": "session"}, {"circumstances": frozenset()}):
            self.assertFalse(known.matches(dataclasses.replace(finding, **change), story), change)

    def test_each_plant_names_parts_that_can_meet(self):
        for plant in (HERE / "plants").glob("*.patch"):
            wanted = plant.read_text().splitlines()[1].removeprefix("Seen with: ").split()
            cast = next(draw_casts(1, list(parts()), wanted))
            self.assertLessEqual(set(wanted), {cast.topology, *cast.parts})

    def test_each_plant_of_the_drill_and_the_simulator_applies_without_fuzz(self):
        for folder in (HERE / "plants", ROOT / "tests" / "plants"):
            plants = sorted(folder.glob("*.patch"))
            self.assertTrue(plants, folder)
            for plant in plants:
                for change in plant.read_text().split("\n--- a/")[1:]:
                    source = (ROOT / change.split()[0]).read_text()
                    for hunk in re.split(r"^@@.*\n", change, flags=re.M)[1:]:
                        before = "\n".join(line[1:] for line in hunk.splitlines() if line[:1] in " -")
                        self.assertTrue(before in source, f"{plant.name} expects\n{before}")
