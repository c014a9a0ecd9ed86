#!/usr/bin/env python3
"""Measure muster-contract: build a sample of mutants (mutations.py) of each example plugin, and run the plugin guide's command on each.

The test fails if the contract catches less than 90 % of them. The mutants in harmless_mutants.txt do not count.

Usage: as oot.py, and then [--seed=NUMBER] [--count=MUTANTS_OF_EACH_PLUGIN] [--jobs=NUMBER] [--only=PART_OF_A_NAME]...
"""
import argparse
import collections
import concurrent.futures
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from mutations import mutations
from oot import SOURCE, build, expect, guide, install, shell

GOAL_PERCENT = 90
Plugin = collections.namedtuple("Plugin", "name folder files")
Mutant = collections.namedtuple("Mutant", "name plugin file source")

# A mutant may signal any process or fill the memory. So each run has its own namespaces, limits and server, which end with this shell.
ISOLATED = ["unshare", "--pid", "--net", "--fork", "--kill-child", "--mount-proc", "sh", "-ec"]
PREPARE = "ip link set lo up; mkdir tmp; mount -t tmpfs -o size=1g none tmp; export TMPDIR=$PWD/tmp; ulimit -c 0; ulimit -d 2000000"
START_ETCD = """ETCD=http://127.0.0.1:2379
etcd --data-dir=tmp/etcd --listen-client-urls=$ETCD --advertise-client-urls=$ETCD --listen-peer-urls=http://127.0.0.1:2380 --unsafe-no-fsync 2>etcd.log &
PID=$!
until curl -fs --noproxy '*' $ETCD/health >/dev/null; do kill -0 $PID; sleep 0.2; done"""


def copy_examples(tmp, env):
    (tmp / "etcd").mkdir()
    expect(shell(guide("cp ", "/etcd/"), tmp / "etcd", env)[0] == 0, "the etcd example is installed", "")
    skeletons = [Plugin(f"{kind}_x", build([kind], tmp / kind, env), ["x.c"]) for kind in ("containerizer", "registry", "election")]
    return [Plugin("election_etcd", tmp / "etcd", ["election.c", "leases.c"]), Plugin("registry_etcd", tmp / "etcd", ["registry.c"]), *skeletons]


def mutants_of(plugin):
    return [Mutant(f"{plugin.name} {name}", plugin, file, source) for file in plugin.files for name, source in mutations((plugin.folder / file).read_text())]


def read_harmless():
    """A line that is indented names a mutant. The line above it gives the reason."""
    lines = (SOURCE / "tests/plugin_oot/harmless_mutants.txt").read_text().splitlines()
    return {line.strip() for line in lines if line.startswith(" ")}


def run_contract(plugin, folder, env, seed):
    """Return the first sign that the plugin does not pass, or None."""
    server = START_ETCD if plugin.name.endswith("_etcd") else ""
    short_lease = "--etcd_lease=4secs" if plugin.name == "election_etcd" else ""
    script = f"{PREPARE}\n{server}\n{guide('muster-contract ', f'{plugin.name}.so')} {short_lease} seed={seed} 2>&1\nexit 0"
    with subprocess.Popen([*ISOLATED, script], cwd=folder, env=env, stdout=subprocess.PIPE, text=True, errors="replace", start_new_session=True) as process:
        line = ""
        for line in process.stdout:
            if line.startswith(("[  FAILED  ]", "[ UNTESTED ]")):
                found = next((later for later in process.stdout if later.startswith(("    Found:", "["))), "")
                process.kill()
                return f"{line.strip()} {found.strip()}"
        expect(line, "the contract runs", f"exit status {process.wait()}")
        return None if process.wait() == 0 else line.strip()


def try_mutant(mutant, tmp, env, seed):
    """Return "invalid", "caught" or "survived"."""
    plugin, began = mutant.plugin, time.monotonic()
    with tempfile.TemporaryDirectory(dir=tmp) as folder:
        shutil.copytree(plugin.folder, folder, dirs_exist_ok=True)
        os.chmod(folder, 0o755)
        pathlib.Path(folder, mutant.file).write_text(mutant.source)
        compile_command = guide("cc ", plugin.name if plugin.name.endswith("_etcd") else "--libs muster)")
        if shell(compile_command, folder, dict(env, kind=plugin.name.split("_")[0]))[0] != 0:
            return "invalid"
        sign = run_contract(plugin, folder, env, seed)
    outcome = "caught" if sign else "survived"
    print(f"{outcome:8} {time.monotonic() - began:3.0f} s  {mutant.name}" + (f"\n{'':20}{sign}" if sign else ""), flush=True)
    return outcome


def main():
    parser = argparse.ArgumentParser()
    for name, default in ("seed", 1), ("count", 24), ("jobs", 3):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--only", action="append")
    options = parser.parse_args(sys.argv[5:])
    if shutil.which("etcd") is None or os.geteuid() != 0:
        print("this test needs root and the package etcd-server")
        return 77
    with tempfile.TemporaryDirectory(prefix="muster-mutants-") as tmp, concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        tmp = pathlib.Path(tmp)
        tmp.chmod(0o755)
        env = install(tmp / "dest")
        plugins = copy_examples(tmp, env)
        harmless = read_harmless()
        stale = harmless - {mutant.name for plugin in plugins for mutant in mutants_of(plugin)}
        expect(not stale, "each line of harmless_mutants.txt names a mutant", "\n".join(stale))

        # The order depends only on the names, so an edit of a plugin changes little of the sample.
        def draw(plugin):
            chosen = [mutant for mutant in mutants_of(plugin) if not options.only or any(part in mutant.name for part in options.only)]
            return sorted(chosen, key=lambda mutant: hashlib.sha256(f"{options.seed} {mutant.name}".encode()).digest())[:options.count]
        samples = [(plugin, draw(plugin)) for plugin in plugins]
        originals = [Mutant(f"{plugin.name} without a mutation", plugin, plugin.files[0], (plugin.folder / plugin.files[0]).read_text()) for plugin, sample in samples if sample]
        # The plugins take turns, because the elections mostly wait and the registries mostly compute.
        sample = [mutant for place in range(options.count) for _, sample in samples for mutant in sample[place:place + 1]]
        counted = [mutant for mutant in sample if mutant.name not in harmless]
        outcomes = list(pool.map(lambda mutant: try_mutant(mutant, tmp, env, options.seed), originals + counted))
    expect(set(outcomes[:len(originals)]) == {"survived"}, "the plugins pass without a mutation", outcomes[:len(originals)])
    totals = collections.Counter(outcomes[len(originals):])
    print(f"{len(sample)} mutants: {len(sample) - len(counted)} harmless, {totals['invalid']} do not compile, {totals['caught']} caught, {totals['survived']} survived")
    return 0 if totals["caught"] * 100 >= GOAL_PERCENT * (totals["caught"] + totals["survived"]) else 1


if __name__ == "__main__":
    sys.exit(main())
