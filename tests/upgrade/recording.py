"""What the scripts that record a release have in common."""

import json
import pathlib
import re
import shutil
import sys
import time

from example_settings import settings
from harness import loopback
from harness.process import Ports, run_tool
from harness.terminal import Terminal
from scene_0_2_0 import OPENED_AT, ORIGIN, RECORDED_AT
from surface import surface

# A reserve is half a megabyte that only holds room on the disk. A node makes all of these anew.
WITHOUT_STATE = ("*lock", "*.reserve", "*-shm", "*.sock")
# Below this, an audit entry has the names of whatever was changed last.
CHANGED_FIELDS = ".entries[].changes."
EXAMPLES = ("examples", "tools/docs/examples")


def program_of(commit):
    """Returns the program that the command line names."""
    if len(sys.argv) != 2 or f"commit {commit}" not in run_tool([sys.argv[1], "version"]):
        sys.exit(f"Name the program of commit {commit}.")
    return pathlib.Path(sys.argv[1]).resolve()


def write(path: pathlib.Path, value: object) -> None:
    path.write_text(json.dumps(value, indent=1, ensure_ascii=False) + "\n")


def stop(node, opened_at: int) -> None:
    if node.process.stop() != 0:
        sys.exit(node.process.tail())
    if time.time() + node.scene.clock.shift >= opened_at:
        sys.exit("The recording took so long that the tests would open it before it was written.")


def copy_state(source: pathlib.Path, target: pathlib.Path) -> None:
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target, ignore=shutil.ignore_patterns(*WITHOUT_STATE))
    for file in target.rglob("*"):
        if file.name == "stopped":  # it holds the inode of a lock, which another file may get in a test
            file.write_text("")
        elif file.name == "working-copy":  # it holds the whole path of kith.yaml, of which only the name counts
            file.write_text(re.sub(r'^{"file":"[^"]*/', '{"file":"/etc/kith/', file.read_text()))
        elif file.name.endswith("-wal") and file.stat().st_size == 0:
            file.unlink()


def keep(node, left, opened_at: int) -> None:
    """Stops the node, and makes the fixture of its files and of what its users hold."""
    stop(node, opened_at)
    for name in node.scene.state:
        copy_state(node.folder / name, node.scene.fixture / name)
    if node.scene.has_working_copy:
        shutil.copyfile(node.folder / "kith.yaml", node.scene.fixture / "working-copy.yaml")
    write(node.scene.fixture / "left.json", left)


def log_in_at_a_terminal(node):
    """The file that `kith login` leaves."""
    terminal = Terminal(node.scene.run, node.program)
    login, url, _ = terminal.begin_login("--browser", f"{ORIGIN}/ai")
    node.login("grace").open(url)
    if login.wait_exit(60) != 0:
        sys.exit(login.tail())
    return json.loads(terminal.file.read_text())


def confine():
    """So that port 8080 is free, which `kith login` needs."""
    if why := loopback.confine():
        sys.exit(f"There is no network namespace to record in: {why}")


def record_state(program, scene_class, use):
    with scene_class(RECORDED_AT) as scene:
        node = scene.node(program, http_port=8080).start()
        keep(node, {"logins": log_in_at_a_terminal(node), **use(node)}, OPENED_AT)


def record_surface(program, scene_class, use):
    with scene_class() as scene:
        node = scene.node(program).start()
        use(node)
        offered = surface(node)
    names = {part: [name for name in offered[part] if CHANGED_FIELDS not in name] for part in offered}
    write(scene_class.fixture / "surface.json", names)


def record_examples(program, commit, folder):
    """Keeps the commit's examples, also those of the key reference, and the settings that its program finds in them."""
    root = pathlib.Path(__file__).resolve().parents[2]
    for name in run_tool(["git", "-C", root, "ls-tree", "-r", "--name-only", commit, *EXAMPLES]).split():
        if name.endswith((".yaml", ".yml", ".rego", ".lua")):
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(run_tool(["git", "-C", root, "show", f"{commit}:{name}"]))
    files = sorted(folder.glob("**/examples/**/*.yaml"))
    write(folder / "examples.json", {str(file.relative_to(folder)): settings(program, file) for file in files})


def record_folder(program, scene_class):
    with scene_class(int(time.time())) as scene:
        node, left = scene.prepare(program)
        left.update(scene.use(node))
        left["opened at"] = int(time.time()) + 60
        keep(node, left, left["opened at"])


def record_journey(program, journey_class):
    """Keeps each node's whole folder, since the release has also written the configuration."""
    # Nodes remember their members' addresses. No test has a port in this range, so none gets their calls.
    Ports.first, Ports.end = 18400, 19400
    with journey_class(journey_class.recorded_at) as journey:
        journey.hide_birth_times()
        left = journey.begin(program)
        shutil.rmtree(journey.fixture, ignore_errors=True)
        for site in journey.sites:
            stop(site, OPENED_AT)
            copy_state(site.folder, journey.fixture / site.name)
        write(journey.fixture / "left.json", left)
