"""Plays random stories for a time, several at once. Shrinks and prints each new finding."""

from __future__ import annotations

import collections
import concurrent.futures
import math
import pathlib
import threading
import time
from typing import Iterator, Optional, Sequence

from harness.process import Ports

from .known import KNOWN
from .parts import parts
from .play import PATIENCE_SECONDS, Job, Outcome, play
from .shrink import shrink
from .story import Finding, Story
from .world import Programs

# While shrinking. The result is played once more with all patience.
HASTY_SECONDS = 2.0
PortRange = tuple[int, int]


def counted(number: float, one: str, several: str = "") -> str:
    return f"{number:.10g} {one if number == 1 else several or one + 's'}"


def _fails_like(outcome: Outcome, like: Finding) -> bool:
    return outcome.finding is not None and (outcome.finding.rule, outcome.finding.kind) == (like.rule, like.kind)


class Campaign:
    def __init__(self, programs: Programs, seed: int, casts: Iterator[Story], folder: pathlib.Path) -> None:
        self.programs, self.seed, self.folder = programs, seed, folder
        self.stories = self.steps = self.checks = 0
        self.findings: list[str] = []
        self.errors: list[str] = []  # of the drill itself, or a sanitizer's reports
        self.known: collections.Counter[str] = collections.Counter()
        self._played: collections.Counter[str] = collections.Counter()
        self._seen: set[object] = set()
        self._casts = enumerate(casts, 1)
        self._lock = threading.Lock()
        self._end = math.inf
        self.control: Optional[Programs] = None  # a finding that these show too does not count
        self._command = f"./dev drill --bin {programs.present}"

    @property
    def _has_time(self) -> bool:
        return time.monotonic() < self._end

    def run(self, minutes: float, jobs: int, ends_at_first: bool = False) -> None:
        """A story that has begun in that time is finished. No replay begins after it."""
        self._end = time.monotonic() + 60 * minutes
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            try:
                for worker in [pool.submit(self._work, place, jobs, ends_at_first) for place in range(jobs)]:
                    worker.result()
            finally:
                self._end = 0

    def _work(self, place: int, jobs: int, ends_at_first: bool) -> None:
        # Without root the stories share the machine's network.
        size = (Ports.end - Ports.first) // jobs
        ports = (Ports.first + place * size, Ports.first + (place + 1) * size)
        while self._has_time and not (ends_at_first and (self.findings or self.errors)):
            with self._lock:
                number, cast = next(self._casts)
            name = f"{self.seed}-{number}"
            outcome = play(Job(cast, self.programs, seed=name, ports=ports))
            if self._end and self._is_news(outcome) and self._counts(name, outcome, ports):
                self.report(name, outcome, ports)

    def _is_news(self, outcome: Outcome) -> bool:
        signature = outcome.error.splitlines()[-1] if outcome.error else outcome.finding and outcome.finding.signature
        with self._lock:
            self.stories += 1
            self.steps += len(outcome.story.steps)
            self._played.update(step[0] for step in outcome.story.steps)
            self.checks += outcome.held.total()
            self.known.update(set(outcome.known))
            is_new = bool(signature) and signature not in self._seen
            if is_new:
                self._seen.add(signature)
        return is_new

    def _counts(self, name: str, outcome: Outcome, ports: PortRange) -> bool:
        """A story has to hold with the control. So does one that failed by chance, so it has to fail again too."""
        if not self.control or not outcome.finding or outcome.error:
            return True
        controlled = play(Job(outcome.story, self.control, ports=ports))
        if controlled.finding or controlled.error:
            why = "does not hold with the control either"
        elif not _fails_like(play(Job(outcome.story, self.programs, ports=ports)), outcome.finding):
            why = "did not fail in the same way when played again"
        else:
            return True
        path = self.folder / f"{name}.story"
        self._save(path, outcome, f"It {why}.")
        print(f"{path} does not count: it {why}.", flush=True)
        with self._lock:
            self._seen.discard(outcome.finding.signature)
        return False

    def _replayed(
        self, story: Story, like: Finding, ports: PortRange, patience: float = PATIENCE_SECONDS
    ) -> Optional[Outcome]:
        if not self._has_time:
            return None
        outcome = play(Job(story, self.programs, patience=patience, ports=ports, recovers=like.step == "the recovery"))
        return outcome if _fails_like(outcome, like) else None

    def _shrunk(self, outcome: Outcome, finding: Finding, ports: PortRange) -> Optional[Outcome]:
        def fails(story: Story) -> Optional[Story]:
            again = self._replayed(story, finding, ports, patience=HASTY_SECONDS)
            return again.story if again else None

        return self._replayed(shrink(outcome.story, fails), finding, ports)

    def _shrink_in_file(self, path: pathlib.Path, outcome: Outcome, finding: Finding, ports: PortRange) -> None:
        print(f"Shrinking {path.name}; Ctrl-C keeps the story.", flush=True)
        again = self._replayed(outcome.story, finding, ports)
        shrunk = again and self._shrunk(again, finding, ports)
        if shrunk:
            print(f"\n{self._save(path, shrunk, '')}", flush=True)
        elif not self._has_time:
            print(f"No time is left to shrink it. To do so: {self._command} --shrink {path}", flush=True)
        else:
            remark = f"It did not fail in the same way when {'shrunk' if again else 'played again'}."
            self._save(path, outcome, remark)
            print(f"{path.name}: {remark}", flush=True)

    def report(self, name: str, outcome: Outcome, ports: PortRange = (Ports.first, Ports.end)) -> None:
        path = self.folder / f"{name}.story"
        text = self._save(path, outcome, "It is not shrunk.")
        with self._lock:
            if outcome.error:
                self.errors.append(outcome.error.splitlines()[-1])
            else:
                self.findings.append(str(outcome.finding))
            print(f"\n{text}# Again: {self._command} {path}\n", flush=True)
        if outcome.finding and not outcome.error:
            self._shrink_in_file(path, outcome, outcome.finding, ports)

    @staticmethod
    def _save(path: pathlib.Path, outcome: Outcome, remark: str) -> str:
        comment = f"{outcome.error or outcome.finding}\n{remark}"
        text = "".join(f"# {line}\n" for line in comment.splitlines() if line) + f"{outcome.story}\n"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return text

    def summary(self, wanted: Sequence[str] = ()) -> str:
        """It says how often each act of the wanted parts was played, so that one which never applies shows."""
        acts = [act for name, part in parts().items() if name in wanted for act in part.acts]
        seen = [each.name for each in KNOWN if self.known[each.name]]
        lines = [f"    played, {counted(self._played[act], 'time')}: {act}" for act in acts]
        lines += [f"    known, {counted(self.known[name], 'time')}: {name}" for name in seen]
        lines += [f"    NEW: {finding.splitlines()[0]}" for finding in self.findings]
        lines += [f"    ERROR: {error}" for error in self.errors]
        counts = [counted(self.stories, "story", "stories"), counted(self.steps, "step"), counted(self.checks, "check")]
        faults = f"{counted(len(seen), 'known fault')}, {len(self.findings)} new"
        if self.errors:
            faults += f"; {counted(len(self.errors), 'error')}"
        return "\n".join([*lines, f"seed {self.seed}: {', '.join(counts)}; {faults}"])
