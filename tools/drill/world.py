"""The nodes and peers of one story. Acts change them through this class, which keeps the model in step."""

from __future__ import annotations

import contextlib
import copy
import dataclasses
import itertools
import json
import math
import pathlib
import re
import secrets
import shutil
import signal
import time
from typing import Any, Callable, Iterator, Sequence

from harness.mock_provider import MockProvider, RsaKey
from harness.process import Failure, Run, wait_until
from harness.upstream import Upstream

from .model import Choice, Fact, Model, Scope, Store, Write, of
from .node import NO_ANSWER, ORIGIN, Json, Node, write_privately
from .parts import Part, Refused, Topology, need

# How long a node may take to start, or to find its members. It is only waited out when something is wrong.
SETTLING_SECONDS = 60
ELECTION_SECONDS = 10
# The states in which a node stays until something else happens.
SETTLED = ("up", "standby", "no_majority", "wrong_configuration")
ANYBODY: Json = {"authentication": {"allowUnauthenticated": True}, "authorization": {"allowAll": True}}
LOGGED_IN: Json = {"authentication": {"idps": ["corp"]}, "authorization": {"allowAll": True}}


class Broken(Exception):
    """An act has seen a rule broken. kind: of what, in a few words that are the same each time."""

    def __init__(self, rule: str, kind: str, detail: str) -> None:
        super().__init__(detail)
        self.rule, self.kind = rule, kind


@dataclasses.dataclass
class Programs:
    present: pathlib.Path
    previous: pathlib.Path | None = None

    def is_previous(self, program: pathlib.Path) -> bool:
        """By its path, since a build has the last release's version until the next one gets its number."""
        return program == self.previous and program != self.present


def soon(condition: Callable[[], object], seconds: float = SETTLING_SECONDS) -> bool:
    """Whether it comes true in that time. It is not true while a node does not answer."""

    def holds() -> object:
        with contextlib.suppress(*NO_ANSWER, Refused):
            return condition()
        return False

    try:
        return bool(wait_until(holds, seconds, "", every=0.1))
    except Failure:
        return False


class World:
    def __init__(self, run: Run, programs: Programs, topology: Topology, parts: dict[str, Part], key: RsaKey) -> None:
        self.run, self.programs, self.topology, self.parts = run, programs, topology, parts
        self.model = Model()
        self.notes: dict[str, Any] = {}  # what parts remember between acts
        self.cleanups = contextlib.ExitStack()  # run when the nodes have ended
        self.act = ""  # the one that is running
        self.has_journal = topology.has_journal
        self.saves_each_session = False  # a login and a logout are on the disk before their response
        self.is_disturbed = False  # a fault has taken place
        self.leavers: set[str] = set()  # users who take no further part
        self.last_sweep = 0.0
        self.settling_seconds: float = SETTLING_SECONDS
        self.secrets = {name: secrets.token_hex(32) for name in ("master-key", "mesh-key", "journal-key", "app-key")}
        self.realm = MockProvider(run.ports.next(), key=key).realm("corp")
        self.realm.lifetime = 3600
        self.upstream = Upstream(run.ports.next())
        self.connector = self.realm.connector("corp", ORIGIN, oauthClientSecret="<app-key>")
        # What all nodes have in common, and a version of the configuration can hold.
        self.settings: Json = {"version": "1", "connectors": [self.connector], "apps": [self.app("site", LOGGED_IN)]}
        self.settings["http"] = {"trustedProxies": ["127.0.0.0/8"], "drain": {"delay": "0s"}}
        self.nodes: list[Node] = []  # the members, running or not
        self.seeds: list[Node] = []
        self.circumstances: set[str] = set()  # of every finding from now on
        self._gone_count = 0
        self._links: set[frozenset[Node]] = set()

    def app(self, name: str, policy: Json) -> Json:
        route = {"routePatterns": [f"/{name}"], "upstream": f"{self.upstream.url}/echo"}
        return {"name": name, "type": "proxy", **route, "policies": [{"location": "/", **policy}]}

    def call_hooks(self, name: str, *arguments: Any) -> None:
        for part in self.parts.values():
            if name in part.hooks:
                part.hooks[name](self, *arguments)

    def prepare(self) -> None:
        self.topology.prepare(self)
        self.call_hooks("prepare")
        for site, names in enumerate(self.topology.sites):
            for name in names:
                self.add_node(name, site)
        self.seeds = list(self.nodes)

    def open(self) -> None:
        self.prepare()
        self.start(*self.nodes)
        self.demand_health()
        self.call_hooks("begin")

    def close(self) -> None:
        for node in self.nodes:
            node.process.kill()
        self.cleanups.close()

    # ---- Files

    def add_node(self, name: str, site: int = 0) -> Node:
        node = Node(self.run, name, site, self.programs.present)
        for secret, value in self.secrets.items():
            node.set_secret(secret, value)
        node.unjoined = {Scope.SITE, Scope.ALL}
        self.nodes.append(node)
        self.call_hooks("equip", node)
        return node

    def set_secret(self, name: str, value: str = "") -> None:
        """On all nodes. Without a value it gets a new one."""
        self.secrets[name] = value or secrets.token_hex(32)
        for node in self.nodes:
            node.set_secret(name, self.secrets[name])

    def plain_config(self, node: Node) -> Json:
        config = copy.deepcopy(self.settings)
        config["http"]["address"] = f"127.0.0.1:{node.port}"
        config.update(node={"name": node.name}, workers=1, server={"master_key": "<master-key>"})
        config["storage"] = {"sqlite": {"path": str(node.disk / "kith.db")}}
        return config

    def write_config(self, node: Node) -> None:
        config = self.plain_config(node)
        self.topology.configure(self, node, config)
        self._expect_members(node, config)
        for block, keys in self.topology.reach.items():
            config.setdefault(block, {}).update(keys)
        self.call_hooks("configure", node, config)
        # Like an editor, the drill leaves the line by which a working copy names its base.
        base = re.match(r"# Based on .*\n", node.file.read_text()) if node.file.exists() else None
        write_privately(node.file, (base[0] if base else "") + json.dumps(config, indent=1))

    def _expect_members(self, node: Node, config: Json) -> None:
        if "cluster" in config:
            config["cluster"]["expected_nodes"] = len(self.members(node)) + 1
        for cluster, scope in zip(config.get("clusters", []), self._cluster_scopes()):
            cluster["expectedNodes"] = len(self.members(node, scope)) + 1

    def _cluster_scopes(self) -> list[Scope]:
        return [Scope.SITE, Scope.ALL] if len(self.topology.sites) > 1 else [Scope.ALL]

    # ---- Writes

    def scope(self, store: Store) -> Scope:
        return Scope.OUTSIDE if store is Store.OUTSIDE else self.topology.scopes[store]

    def write(self, store: Store, origin: Node, confirmed: bool = False, everywhere: bool = False) -> Write:
        """Notes what the running act has stored. confirmed: Kith has said that every member has it."""
        scope = self.scope(store)
        members = [node for node in self.nodes if node.is_running and scope.joins(origin, node)]
        having = {origin, *(node for node in members if confirmed and (node in origin.met or scope is Scope.OUTSIDE))}
        # Sessions are synced only once a second.
        on_disk = {node for node in having if store is not Store.SESSIONS and self._can_save(node, store)}
        if store is Store.SESSIONS and self.saves_each_session:
            on_disk = {origin}
        write = Write(self.act, store, scope, origin, confirmed, everywhere, set(having), having, on_disk)
        if store is Store.OUTSIDE and not confirmed:
            write.witnesses.clear()
        write.missed_by = {node for node in self.nodes if not node.is_running and origin in node.left_behind}
        write.misread_by = {node for node in self.nodes if node.is_ahead and node is not origin}
        if origin.disk_fault:
            write.circumstances.add(f"{origin.disk_fault}-disk")
        if origin.is_ahead:
            write.circumstances.add("dated-ahead")
        if self.has_old_node:
            write.circumstances.add("previous-release")
        if scope in origin.unjoined:
            write.circumstances.add("written-alone")
        if store is Store.REVOCATIONS and self.is_misled(origin):
            # failures.md: the clock decides what a revocation covers, so it may miss earlier things or hit later ones.
            write.is_misdated = True
            self.model.doubt_for_good(lambda fact: bool(fact.user))
        self.model.writes.append(write)
        return write

    def _can_save(self, node: Node, store: Store) -> bool:
        if node.disk_fault == "full":
            # failures.md: these are always kept, or else the next start fails closed.
            return store in (Store.REVOCATIONS, Store.USERS)
        return not node.disk_fault and (store is not Store.SESSIONS or self.has_journal)

    def give(self, fact: Fact, at: Node, *writes: Write) -> Fact:
        fact.given += writes
        return self.model.add(fact, at)

    def take(self, fact: Fact, write: Write) -> Fact:
        """Takes away what needs no giving."""
        fact.taken.append(write)
        return self.model.add(fact, write.origin)

    def held(self, choice: Choice, node: Node) -> Fact:
        """The newest such fact that the node knows and that is not taken away, for an act that needs one."""
        facts = [fact for fact in self.model.find(choice) if not fact.has_failed]
        found = [fact for fact in facts if not fact.taken and all(write.is_known(node) for write in fact.given)]
        need(found)
        return found[-1]

    def outwait_sweeps(self) -> None:
        """Tokens have their time in whole seconds, and regions allow each other 250 ms. Less counts as earlier."""
        time.sleep(max(0.0, math.ceil(self.last_sweep + 0.3) - time.time()))

    # ---- Processes

    @property
    def has_old_node(self) -> bool:
        """A node runs the previous release, or did so until it stopped."""
        return any(node.is_old for node in self.nodes)

    def start(self, *nodes: Node) -> None:
        for node in nodes:
            self.write_config(node)
            node.process.start()
            node.is_running = True
            self._note_start(node, is_hot=False)

    def _note_start(self, node: Node, is_hot: bool) -> None:
        node.is_old = self.programs.is_previous(node.program)
        node.has_misdated_start |= bool(node.disk_fault) and node.had_wrong_clock
        self.model.started(node)
        self.call_hooks("started", node, is_hot)

    def stop(self, node: Node, in_order: bool = True) -> None:
        if in_order and not node.is_paused:
            if status := node.process.stop(SETTLING_SECONDS):
                raise Broken("health", "stop", f"{node} has stopped with status {status}\n{node.process.tail(10)}")
        else:
            in_order = False
            node.process.kill()
        self._note_stop(node, in_order)
        node.is_running = node.is_paused = False
        self.note_clocks()

    def stop_all(self, in_order: bool = True) -> None:
        for node in self.nodes:
            if node.is_running:
                self.stop(node, in_order)

    def restart_in_turn(self) -> None:
        for node in self.nodes:
            self.stop(node)
            self.start(node)
            self.settle()

    @property
    def can_reload(self) -> bool:
        return all(node.state() in (*SETTLED, "wrong_clock") for node in self.nodes if node.is_running)

    def reload_all(self) -> None:
        """A stopped node gets the settings at its start."""
        for node in self.nodes:
            if node.is_running:
                self.write_config(node)
                node.command("reload")

    def empty_disk(self, node: Node, identity: int | None = None) -> None:
        """identity: that of the copy which it will get."""
        for path in node.disk.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.model.replace_disk(node)
        if identity != node.identity:
            node.identity += 1
            self._note_gone()
        node.unjoined = {Scope.SITE, Scope.ALL}
        if all(each.unjoined for each in self.nodes):
            self.circumstances.add("all-disks-lost")

    def _note_gone(self) -> None:
        """A node's identity has ended with its disk."""
        self._gone_count += 1
        if self._gone_count >= 2:
            self.circumstances.add("two-nodes-gone")

    def restart_in_place(self, node: Node) -> None:
        kept = self.model.known_to(node, Store.SESSIONS) if self.scope(Store.SESSIONS) is Scope.NODE else []
        was_old = node.is_old
        self.write_config(node)
        done = node.try_command("restart", "--timeout", SETTLING_SECONDS)
        if done.returncode == 0 or "restarted" in done.stdout:
            self._note_stop(node, in_order=True)
            self._note_start(node, is_hot=True)
            self.model.learn(node, kept)  # upgrading/README.md: sessions survive a hot restart
        if done.returncode != 0:
            raise Refused(f"kith restart: exit status {done.returncode}: {done.stdout}{done.stderr[:400]}")
        if node.state() == "wrong_configuration":
            if was_old:
                self.circumstances.add("previous-release")  # the program that ends decides what is checked
            raise Broken("health", "hot restart", f"kith restart exited with 0, and {node} has stopped serving")

    def _note_stop(self, node: Node, in_order: bool) -> None:
        self.model.stopped(node, lambda store: in_order and self._can_save(node, store))
        if node.disk_fault == "full":
            self.model.doubt_for_good(lambda fact: bool(fact.user))  # failures.md: that counts as damage
        node.unjoined = node.unjoined_on_disk()
        node.left_behind = node.met & set(self.reachable(node))
        node.met.clear()
        for other in self.nodes:
            other.met.discard(node)
        self._links = {link for link in self._links if node not in link}

    def pause(self, node: Node, is_paused: bool = True) -> None:
        node.process.signal(signal.SIGSTOP if is_paused else signal.SIGCONT)
        node.is_paused = is_paused

    def remove(self, node: Node) -> None:
        self.model.replace_disk(node)
        self.nodes.remove(node)
        self._note_gone()

    def serving(self, wish: Node) -> Node | None:
        """The node that a load balancer would take."""
        return next((node for node in [wish, *self.nodes * self.topology.has_standbys] if node.is_ready), None)

    def any_serving(self) -> Node:
        """For a hook that runs while the nodes are healthy."""
        try:
            found: Node = wait_until(lambda: next((n for n in self.nodes if n.is_ready), None), SETTLING_SECONDS, "")
        except Failure:
            raise Broken("health", "readiness", "no node serves") from None
        return found

    # ---- Links

    def members(self, node: Node, scope: Scope = Scope.ALL) -> list[Node]:
        """The others that share a cluster with it."""
        joined = (other for other in self.nodes if self.topology.meshed.joins(node, other) and scope.joins(node, other))
        return [other for other in joined if other is not node]

    def reachable(self, node: Node, scope: Scope = Scope.ALL) -> list[Node]:
        if not node.answers or node.is_cut_off:
            return []
        return [other for other in self.members(node, scope) if other.answers and not other.is_cut_off]

    @property
    def is_whole(self) -> bool:
        faults = (node.is_cut_off or node.disk_fault or node.has_wrong_clock for node in self.nodes)
        return all(node.answers for node in self.nodes) and not any(faults)

    def is_misled(self, node: Node) -> bool:
        """Its clock is wrong, and it takes two other members to tell it so (failures.md)."""
        return node.has_wrong_clock and node.is_running and len(self.reachable(node, Scope.SITE)) < 2

    def note_clocks(self) -> None:
        """What users hold may expire at a node that believes its wrong clock."""
        if any(self.is_misled(node) for node in self.nodes):
            self.doubt_holdings()
        for write in self.model.writes:
            write.misread_by.update(node for node in self.nodes if node.is_ahead and not write.is_known(node))

    def _demand_process(self, node: Node) -> None:
        if node.is_running and not node.process.alive():
            last_words = node.process.tail(3)
            raise Broken("health", "process", f"{node} has ended with {node.process.exit_code}\n{last_words}")

    def _has_settled(self, node: Node) -> bool:
        self._demand_process(node)
        if node.state() not in (*SETTLED, *["wrong_clock"] * node.has_wrong_clock):
            return False
        for cluster, scope in zip(node.clusters(), self._cluster_scopes()):
            # A member that went down several times lately is called unreachable for a while, although it has a link.
            linked = [each for each in cluster["members"] if each["reach"] == "alive" or each["rtt_us"] is not None]
            seen = {each["name"] for each in linked if each["state"] == "ready"}
            if any(other.name not in seen for other in self.reachable(node, scope)):
                return False
        return True

    def _is_alone(self, node: Node, scope: Scope) -> bool:
        """It began empty, lacks some of these members, and reaches none that has been part of the cluster."""
        reached = self.reachable(node, scope)
        is_incomplete = reached != self.members(node, scope)
        return is_incomplete and all(scope in each.unjoined for each in [node, *reached])

    def _pairs(self) -> Iterator[tuple[Node, Node]]:
        return ((node, other) for node in self.nodes for other in self.reachable(node))

    def _rows_agree(self) -> bool:
        kinds = {node: node.api("GET", "/storage")["kinds"] for node in self.nodes if self.reachable(node)}
        # Releases differ in which kinds they have names for, and list those also without rows.
        digests = {node: {int(totals["digest"], 16) for totals in each.values()} - {0} for node, each in kinds.items()}
        sharing = (pair for pair in self._pairs() if self.scope(Store.ROWS).joins(*pair))
        return all(digests[one] == digests[other] for one, other in sharing)

    def settle(self) -> None:
        """Waits until the nodes that can reach each other have met."""
        links = {frozenset(pair) for pair in self._pairs()}
        for node in self.nodes:
            if not node.answers:
                continue
            if any(self._is_alone(node, scope) for scope in node.unjoined):  # it may wait for its members
                soon(lambda: self._has_settled(node), ELECTION_SECONDS)
            elif not soon(lambda: self._has_settled(node), self.settling_seconds):
                if any(each.has_misdated_start and each.state() == "left" for each in self.nodes):
                    self.circumstances.add("misdated-start")
                states = ", ".join(f"{each} is {each.state() or 'away'}" for each in self.nodes)
                raise Broken("health", "membership", f"{node} is not ready with the members that it reaches: {states}")
        if links - self._links and not soon(self._rows_agree, self.settling_seconds):
            raise Broken("health", "replication", "the rows of linked nodes stay different")
        if self.topology.has_standbys and links and links != self._links:
            soon(lambda: any(node.is_ready and self.reachable(node) for node in self.nodes), ELECTION_SECONDS)
        self._links = links
        self.call_hooks("settle")
        self.spread()

    def spread(self) -> None:
        """Lets the writes spread between linked nodes."""
        for node in self.nodes:
            self._demand_process(node)
            node.note_saving()
        self.note_clocks()
        for source, target in self._pairs():
            self.model.spread(source, target)
            target.met.add(source)
        for node, scope in itertools.product(self.nodes, (Scope.SITE, Scope.ALL)):
            if node.answers and not self._is_alone(node, scope):
                node.unjoined.discard(scope)

    def demand_health(self) -> None:
        self.settle()

        def states() -> Sequence[str]:
            return sorted("degraded" if node.is_degraded() else node.state() for node in self.nodes)

        standbys = (len(self.nodes) - 1) * self.topology.has_standbys
        healthy = ["standby"] * standbys + ["up"] * (len(self.nodes) - standbys)
        if not soon(lambda: states() == healthy, self.settling_seconds):
            raise Broken("health", "readiness", f"the nodes are {', '.join(states())}")

    def doubt_holdings(self, user: str = "") -> None:
        self.model.doubt(of(user=user) if user else lambda fact: bool(fact.user))
