"""Plays random stories with real nodes, or the stories in the files that are named."""

import argparse
import os
import pathlib
import random
import signal
import sys

from harness.process import terminate_as_exit

from . import sandbox
from .campaign import Campaign, counted
from .draw import draw_casts
from .known import KNOWN, Known
from .parts import parts, topologies
from .play import Job, play
from .story import Story, list_of_acts, read_story, text_of
from .world import Programs

# The exit status for a finding. An error of the drill itself gives 1, and wrong usage 2.
FOUND = 3
FOLDER = pathlib.Path(__file__).parents[2] / "build" / "drill"
EPILOG = "`./dev drill plants [WORD]` plants the bugs of tools/drill/plants, and the drill has to find each."


def program(path: str) -> pathlib.Path:
    if not os.path.isfile(path) or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is not a program")
    return pathlib.Path(path).resolve()


def story_file(path: str) -> Story:
    try:
        return read_story(text_of(pathlib.Path(path).read_bytes()))
    except OSError as problem:
        raise argparse.ArgumentTypeError(f"{path}: {problem.strerror}") from None
    except ValueError as problem:
        raise argparse.ArgumentTypeError(f"{path}: {problem}") from None


def options_given() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev drill", description=__doc__, epilog=EPILOG)
    parser.add_argument(
        "stories",
        nargs="*",
        type=story_file,
        metavar="STORY",
        help="a file that the drill has saved, or that you have written",
    )
    parser.add_argument(
        "--minutes", type=float, default=10, metavar="N", help="for how long random stories begin, and are shrunk (10)"
    )
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**6), metavar="S", help="draws the random stories (a new one)"
    )
    parser.add_argument("--bin", type=program, metavar="FILE", help="the program to test (the quick build)")
    parser.add_argument(
        "--previous",
        type=program,
        metavar="FILE",
        help="the program of the previous release (KITH_PREVIOUS_BIN, or else a build from the history)",
    )
    parser.add_argument(
        "--control",
        type=program,
        metavar="FILE",
        help="count a random story only if it fails twice, and holds with this program",
    )
    parser.add_argument(
        "--jobs", type=int, default=os.cpu_count(), metavar="N", help="random stories at once (one a core)"
    )
    parser.add_argument(
        "--with",
        dest="wanted",
        action="append",
        default=[],
        choices=[*topologies(), *parts()],
        metavar="NAME",
        help=f"each random story has this topology ({', '.join(topologies())}) or part ({', '.join(parts())}); "
        "of several topologies it has one",
    )
    parser.add_argument("--shrink", action="store_true", help="shrink the stories that are named, if they fail")
    parser.add_argument("--first", action="store_true", help="end the random stories at the first new finding")
    parser.add_argument("--known", action="store_true", help="play the story of each known fault, which has to show it")
    parser.add_argument("--acts", action="store_true", help="list the steps that a story can have, and their arguments")
    options = parser.parse_args()
    if options.acts:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # for `| head`
        print(list_of_acts())
        parser.exit()
    if not options.bin:  # ./dev always gives one
        parser.error("--bin is needed")
    if not options.minutes > 0 or options.jobs < 1:
        parser.error("--minutes and --jobs have to be above 0")
    if options.known and options.stories:
        parser.error("--known takes no STORY")
    if options.wanted and (options.known or options.stories):
        parser.error("--with is for random stories; a file names its own topology and parts")
    if options.control and (options.known or options.stories):
        parser.error("--control is for random stories")
    if options.shrink and not options.stories:
        parser.error("--shrink needs a STORY")
    return options


def why_not(name: str, programs: Programs) -> str:
    return "it needs --previous" if name == "releases" and not programs.previous else sandbox.why_not(name)


def replay(story: Story, programs: Programs, shrinks: bool) -> int:
    for name in story.parts:
        if why := why_not(name, programs):
            sys.exit(f"drill: the story has the part {name}, and {why}")
    outcome = play(Job(story, programs, is_verbose=True))
    known = f"It shows the known fault {', '.join(sorted(set(outcome.known)))}." if outcome.known else ""
    print(
        outcome.error or outcome.finding or known or f"It holds, in {counted(outcome.held.total(), 'check')}.",
        flush=True,
    )
    if not outcome.error and not outcome.finding and (left := len(story.steps) - len(outcome.story.steps)):
        print(f"{counted(left, 'step')} of {len(story.steps)} did not take place.", flush=True)
    if shrinks and outcome.finding:
        Campaign(programs, 0, iter([]), FOLDER).report(f"shrunk-{os.getpid()}", outcome)
    return 1 if outcome.error else FOUND if outcome.finding or outcome.known else 0


def still_shows(known: Known, programs: Programs) -> bool:
    story = read_story(known.story_file.read_text())
    if why := next(filter(None, (why_not(name, programs) for name in story.parts)), ""):
        print(f"    skipped {known.name}: {why}", flush=True)
        return True
    outcome = play(Job(story, programs))
    shows = known.name in outcome.known and not outcome.error and not outcome.finding
    instead = outcome.error or outcome.finding or "its story holds. If it is mended, take it off the list"
    print(f"    shows   {known.name}" if shows else f"    FAILED  {known.name}: {instead}", flush=True)
    return shows


def main() -> int:
    options = options_given()
    terminate_as_exit()
    programs = Programs(options.bin, options.previous)
    if not sandbox.is_possible():
        print("    note: the nodes share this machine's network; a namespace of their own needs root")
    if options.known:
        return 0 if all([still_shows(known, programs) for known in KNOWN]) else 1
    if options.stories:
        return max([replay(story, programs, options.shrink) for story in options.stories])
    for name in parts():
        if why := why_not(name, programs):
            print(f"    note: {name} is left out: {why}")
    usable = [name for name in parts() if not why_not(name, programs)]
    try:
        next(draw_casts(options.seed, usable, options.wanted))
    except ValueError as problem:
        sys.exit(f"drill: {problem}")
    print(f"seed {options.seed}, for {counted(options.minutes, 'minute')}", flush=True)
    campaign = Campaign(programs, options.seed, draw_casts(options.seed, usable, options.wanted), FOLDER)
    if options.control:
        campaign.control = Programs(options.control, options.previous)
    try:
        campaign.run(options.minutes, options.jobs, options.first)
    finally:
        print(campaign.summary(options.wanted))
    return FOUND if campaign.findings else 1 if campaign.errors else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
