#!/usr/bin/env python3
"""Writes the journal and expected.json of release 0.1.0 anew. Its argument is that release's program."""
import base64
import datetime
import json
import pathlib
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))

from archives import repack, unpacked  # noqa: E402
from harness.process import wait_until  # noqa: E402
from recording import program_of  # noqa: E402
from release import Node, Scene, expected as recorded, fixture_secrets  # noqa: E402

FAR = 4102444800  # the year 2100


def write_state(node, secrets):
    """The first run ends up in a snapshot, which a change of the journal's key causes; the second in a journal."""
    sessions, cache = {}, []

    def login(name, user):
        known = {one["ref"] for one in sessions.values()}
        cookie = node.login(user)
        (ref,) = {one["ref"] for one in node.ask("sessions", "list")["sessions"]} - known
        sessions[name] = {"cookie": cookie, "ref": ref}
        node.who(cookie)
        return sessions[name]

    def write(key, *commands, database=0):
        for command, *words in commands:
            node.redis(command, key, *words, database=database)
        cache.append({"key": key, "database": database})

    node.write_secrets(
        {**secrets, "journal.current": secrets["journal.old"], "journal.old": secrets["journal.current"]}
    )
    node.start()
    login("live in snapshot", "alice")
    login("live in snapshot, another user", "bob")
    node.logout(login("logged out in snapshot", "carol")["cookie"])
    later = login("live in snapshot, revoked in journal", "carol")
    write("text", ("SET", "grüße"))
    write("bytes", ("SET", bytes(range(256))))
    write("in-database-3", ("SET", "three"), database=3)
    write("counter", ("INCRBY", 40))
    node.command("leave")
    node.process.wait_exit(30)

    node.write_secrets(secrets)
    node.start()
    wait_until(lambda: any(node.folder.glob("journal/snapshot-*[0-9a-f]")), 20, "a snapshot")
    login("live in journal", "dave")
    node.ask("sessions", "revoke", later["ref"])
    login("revoked by user in journal", "erin")
    node.ask("sessions", "revoke", "--user", "erin")
    node.redis("INCRBY", "counter", 2)
    write("in-journal", ("SET", "first"), ("SET", "second"))
    write("ends-in-2100", ("SET", "far", "EXAT", FAR))
    write("deleted", ("SET", "gone"), ("DEL",))
    for session in sessions.values():
        shown = node.ask("sessions", "show", session["ref"])
        session["identity"] = node.who(session["cookie"])
        session["shown"] = {
            key: shown[key] for key in (("state", "created", "expires") if session["identity"] else ("state", "reason"))
        }
    for entry in cache:
        value = node.redis("GET", entry["key"], database=entry["database"])
        entry["base64"] = None if value is None else base64.b64encode(value).decode()
        entry["expiretime"] = node.redis("EXPIRETIME", entry["key"], database=entry["database"])
    assert [bool(one["identity"]) for one in sessions.values()] == [True, True, False, False, True, False]
    node_id = node.members()[0]["id"]
    node.command("leave")
    node.process.wait_exit(30)
    return {"node_id": node_id, "sessions": sessions, "cache": cache}


def main():
    program = program_of("4699c553")
    commands = list(recorded()["commands"])
    with Scene() as scene:
        node = Node(scene, "writer", program)
        node.write_node_key()
        expected = write_state(node, fixture_secrets())
        shutil.rmtree(unpacked("0.1.0/journal"), ignore_errors=True)
        shutil.copytree(node.folder / "journal", unpacked("0.1.0/journal"), ignore=shutil.ignore_patterns("lock"))

        node = Node(scene, "alone", program, with_state=True)
        node.start()
        node.login("alice")
        ref = expected["sessions"]["live in snapshot"]["ref"]
        expected["configuration_keys"] = node.configuration_keys()
        expected["commands"] = {line: node.outcome(line, ref) for line in commands}
    today = datetime.date(*time.gmtime()[:3])
    expected = {"good": [today.isoformat(), (today + datetime.timedelta(days=3649)).isoformat()], **expected}
    unpacked("0.1.0/expected.json").write_text(json.dumps(expected, indent=1) + "\n")
    repack("0.1.0")


if __name__ == "__main__":
    main()
