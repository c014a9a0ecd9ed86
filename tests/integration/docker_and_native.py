"""The same images and apps under a Docker engine and natively: the table of both_table.py, and real servers."""
import ctypes
import functools
import gzip
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

import both_servers
from both_kit import KINDS, Both, output, owned
from both_table import IMAGES, TASKS, Differs, layers
from cluster import DOCKER_SOCKET, MUSTER, Failed, check, if_long, main
from registry import entry, tar_of

PAGE = pathlib.Path(__file__).parents[2] / "docs/mesos/docker-and-native.md"


def prepare_host(c):
    """What the tasks fetch, mount, or must not see. The mounts and the shared memory end with the test's namespaces."""
    host = c.dir / "host"
    (host / "outer/inner").mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", host / "outer/inner"], check=True)
    (host / "outer/inner/file").write_text("inner\n")
    (host / "plain.txt").write_text("plain\n")
    (host / "tool").write_text("")
    packed = tar_of([owned(entry(name, data), mode, 1500, 1500) for name, data, mode in ((".", None, 0o777), ("packed", None, 0o755), ("packed/file", b"", 0o644))])
    (host / "packed.tar.gz").write_bytes(gzip.compress(packed))
    libc = ctypes.CDLL(None)
    segment = libc.shmget(0, 4096, 0o600)
    libc.shmat(segment, None, 0)
    libc.shmctl(segment, 0, None)
    return host


def script(rows):
    return "\n".join(shlex.join(["row", name, command]) for name, command, _ in rows if command)


def run_beside(c, app_id, rows):
    return subprocess.run([MUSTER, "task", "exec", app_id, "probe", "exec", script(rows)], env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}"},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=60, check=False).stdout


def answers(c):
    """Run all tasks, and stop them. Returns {(task, kind): {row: answer}}. A task that does not start has the reason as its only answer."""
    host, image_layers = prepare_host(c), layers()
    for name, config in IMAGES.items():
        c.add_image(name, image_layers, **config)
    apps, tasks, beside, found = {}, {}, {}, {}
    for task in TASKS:
        for low_port, kind in enumerate(KINDS, 80):
            app = json.loads(json.dumps(task.app).replace("$HOST", str(host)).replace("$KIND", kind))
            app["env"] = {**app.get("env", {}), "ROWS": script(task.rows), "LOW_PORT": str(low_port)}
            apps[task.name, kind] = task.exec_rows, c.create(task.name, kind, task.image, **app)
    for key, (exec_rows, app_id) in apps.items():
        try:
            tasks[key] = c.started(app_id, "ready\n")
            beside[key] = run_beside(c, app_id, exec_rows) if exec_rows else ""
        except Failed as error:
            found[key] = {"": str(error)}
        c.stop(app_id)
    for key, task in tasks.items():
        c.wait_ended(task)
        found[key] = dict(re.findall(r"^row ([^:\n]*): ?(.*)$", output(task) + beside[key], re.M))
    return found


def is_answer(found, wanted):
    return found is not None and (bool(wanted.fullmatch(found)) if isinstance(wanted, re.Pattern) else found == wanted.strip())


def small_tasks_find_the_same(c):
    found = answers(c)
    wrong = [answer[""] for answer in found.values() if "" in answer]
    for task in TASKS:
        for name, _, wanted in [*task.rows, *task.exec_rows]:
            seen = [found[task.name, kind].get(name) for kind in KINDS]
            each = wanted[1:] if isinstance(wanted, Differs) else (wanted, wanted)
            is_wrong = any(not is_answer(one, right) and "" not in found[task.name, kind] for one, right, kind in zip(seen, each, KINDS))
            if is_wrong or (None not in seen and (seen[0] != seen[1]) != isinstance(wanted, Differs)):
                wrong.append(f"{task.name}, {name}: Docker {seen[0]!r}, native {seen[1]!r}, expected {wanted!r}")
    check(not wrong, "\n  ".join(["every row has its answer", *wrong]))


def the_manual_lists_the_allowed_differences(_):
    """small_tasks_find_the_same() shows that each of them still exists."""
    table = PAGE.read_text().split("\n## Differences\n")[1].split("\n## ")[0]
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines() if line.startswith("| ")][1:]
    allowed = {wanted.topic for task in TASKS for _, _, wanted in task.rows if isinstance(wanted, Differs)}
    check(sorted(row[0] for row in rows) == sorted(allowed), "the page and the table have the same differences", [row[0] for row in rows], allowed)
    check(all(len(row) == 4 and all(row) for row in rows), "each difference has both behaviours and a reason", rows)


TESTS = [the_manual_lists_the_allowed_differences, small_tasks_find_the_same, both_servers.nginx_finishes_a_slow_request_and_keeps_the_upload,
         *if_long(both_servers.postgresql_shuts_down_cleanly_and_keeps_its_rows, both_servers.java_fits_its_heap_to_the_limit_and_runs_its_shutdown_hook)]

if __name__ == "__main__":
    if not (DOCKER_SOCKET and both_servers.IS_INSTALLED and os.path.exists("/usr/lib/cni/bridge") and shutil.which("skopeo")):
        print("this test needs with-dockerd, and the packages of `scripts/install-packages test`")
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "") else 77)
    with Both() as both:
        main(*(functools.wraps(test)(functools.partial(test, both)) for test in TESTS))
