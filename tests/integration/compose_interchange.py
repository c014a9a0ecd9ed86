"""Muster and Docker Compose understand each other's words. It needs no cluster.

With COMPOSE_PEER, that program reads each output of `config` too. `--record` stores the verbs and options of its help in compose_words.txt."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import cluster
from cluster import check

TESTS = pathlib.Path(__file__).resolve().parents[1]
PEER = os.environ.get("COMPOSE_PEER")
OURS = [os.path.abspath(cluster.MUSTER), "compose"]
WORDS = TESTS / "integration/compose_words.txt"
FORMS = """
services:
  web:
    image: web
    depends_on: [db]
    links: ["cache:redis"]
    volumes_from: ["files:ro"]
    volumes:
      - ./site:/site
      - {type: bind, source: /srv, target: /srv}
      - {type: tmpfs, target: /scratch, tmpfs: {mode: 01777, size: 1m}}
    environment: {PRICE: "$$5", ANSWER: "no"}
  db:
    image: db
    depends_on: {debugger: {condition: service_started, required: false}}
    network_mode: service:tunnel
  cache: {image: cache}
  files: {image: files}
  tunnel: {image: tunnel}
  unrelated: {image: unrelated}
  debugger: {image: debugger, profiles: [debug]}
"""


def run(program, *words, cwd=None):
    env = {"PATH": os.environ["PATH"], "XDG_CONFIG_HOME": "/nonexistent", "FROM_PROCESS": "the process", "OUT": "/dev/shm/out"}
    return subprocess.run([*program, *map(str, words)], cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)


def output(program, *words, cwd=None):
    done = run(program, *words, cwd=cwd)
    check(done.returncode == 0, f"{program} {words} succeeds in {cwd}", done.stderr)
    return done.stdout


def meaning(value):
    """Compose's reading of a file, without the differences of form that change nothing."""
    if isinstance(value, list):
        return [meaning(each) for each in value]
    if not isinstance(value, dict):
        return value
    kept = {key: each for key, each in value.items() if key != "label_file" and (key, each) != ("volume", {}) and (key == "x-muster" or not key.startswith("x-"))}
    if isinstance(kept.get("networks"), dict):
        kept["networks"] = {name: each or {} for name, each in kept["networks"].items()}
    if "ulimits" in kept:
        kept["ulimits"] = {name: each if isinstance(each, dict) else {"soft": each, "hard": each} for name, each in kept["ulimits"].items()}
    return {key: meaning(each) for key, each in kept.items()}


def read_by_peer(folder, *words):
    project = json.loads(output([PEER], *words, cwd=folder))
    for service in project["services"].values():
        service["depends_on"] = {name: rule for name, rule in service.get("depends_on", {}).items() if name in project["services"]}
    return meaning(project)


def check_with_peer(folder, *services):
    before = (folder / "arguments").read_text().split() if (folder / "arguments").exists() else []
    profiles = [word for pair in zip(before, before[1:]) if pair[0] == "--profile" for word in pair]
    wanted = read_by_peer(folder, *before, "config", "--format=json", *services)
    for form in "yaml", "json":
        with tempfile.NamedTemporaryFile("w") as file:
            print(output(OURS, *before, "config", f"--format={form}", *services, cwd=folder), file=file, flush=True)
            found = read_by_peer(folder, "-f", file.name, "--project-directory=.", *profiles, "config", "--format=json")
        check(found == wanted, f"Compose reads the {form} of {folder} as the original", found, wanted)


def config_prints_the_forms_that_compose_needs():
    with tempfile.TemporaryDirectory(prefix="muster-forms-") as top:
        folder = pathlib.Path(top, "forms")
        (folder / "site").mkdir(parents=True)
        (folder / "compose.yaml").write_text(FORMS)
        services = json.loads(output(OURS, "config", "--format=json", "web", cwd=folder))["services"]
        check(set(services) == {"web", "db", "cache", "files", "tunnel"}, "a service comes with all that it names", services)
        check(services["web"]["depends_on"] == {"db": {"condition": "service_started"}}, "a dependency has a condition", services)
        check(not services["db"].get("depends_on"), "no dependency names an omitted service", services)
        short, long, tmpfs = services["web"]["volumes"]
        check("bind" in short and "bind" not in long, "only the short form creates its source", short, long)
        check(tmpfs["tmpfs"]["mode"] == 0o1777, "the mode of a tmpfs is a number", tmpfs)
        if PEER:
            check_with_peer(folder)
            check_with_peer(folder, "web")


def compose_reads_each_output_as_the_original():
    for path in sorted(TESTS.glob("compose/*/compose.yaml")) + [TESTS / "translation/everything/compose.yaml"]:
        check_with_peer(path.parent)


def options_in(text):
    """The long and short options that a help text defines."""
    return {word for line in re.findall(r"(?m)^ {2,6}((?:-\w, )?--[\w-]+)", text) for word in line.split(", ")}


def words_of_peer():
    """A line for each verb with its options. The first line has those before the verb."""
    overview = output([PEER], "--help")
    verbs = sorted(re.findall(r"(?m)^  ([a-z]+)  ", overview))
    rows = [["compose", *sorted(options_in(overview))]] + [[verb, *sorted(options_in(output([PEER], verb, "--help")))] for verb in verbs]
    return "".join(" ".join(row) + "\n" for row in rows)


def is_refused_with_advice(*words):
    done = run(OURS, *words)
    return done.returncode == 1 and re.search(rf"does not support 'compose {' '.join(words)}'\. [A-Z].*\.\n", done.stderr)


def each_word_of_compose_is_known_or_refused_with_advice():
    check(not PEER or words_of_peer() == WORDS.read_text(), f"{WORDS.name} has the help of Compose")
    forgotten = []
    for verb, *options in map(str.split, WORDS.read_text().splitlines()):
        words = [] if verb == "compose" else [verb]
        described = run(OURS, *words, "--help")
        if described.returncode != 0:
            forgotten += [] if is_refused_with_advice(verb) else [verb]
        else:
            forgotten += [f"{verb} {option}" for option in set(options) - options_in(described.stdout) if not is_refused_with_advice(*words, option)]
    check(not forgotten, "no verb or option is forgotten", forgotten)


if sys.argv[1:] == ["--record"]:
    WORDS.write_text(words_of_peer())
elif __name__ == "__main__":
    cluster.main(each_word_of_compose_is_known_or_refused_with_advice, config_prints_the_forms_that_compose_needs, *[compose_reads_each_output_as_the_original] * bool(PEER))
