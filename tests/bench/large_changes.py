#!/usr/bin/env python3
"""Large changes of apps, and the turns of the master's loop that needed more than 10 ms meanwhile.

    large_changes.py BUILD_DIR [AGENTS [TASKS]]"""
import os
import pathlib
import re
import sys
import tempfile

if __name__ == "__main__":
    build_dir = pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else sys.exit(__doc__)
    os.environ.setdefault("MUSTER_BENCH_BUILD", str(build_dir))
    os.environ.setdefault("MUSTER_TEST_BINARY", str(build_dir / "muster"))
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402  the lines above add its folder to sys.path
import growth  # noqa: E402


def changes(tasks):
    """The name, the method, the path and the body of each change."""
    every = {key: value for key, value in growth.app("/every", everyHost=True).items() if key != "instances"}
    return (("start of one app", "PUT", "/v2/apps//big", growth.app("/big", tasks)),
            ("scale it to a half", "PUT", "/v2/apps//big", growth.app("/big", tasks // 2)),
            ("restart it", "POST", "/v2/apps//big/restart", {}),
            ("delete it", "DELETE", "/v2/apps//big", None),
            ("start on every host", "PUT", "/v2/apps//every", every),
            ("start of 1,000 apps", "PUT", "/v2/apps", [growth.app(f"/group/app-{n}", tasks // 1000) for n in range(1000)]),
            ("scale all of them", "PUT", "/v2/apps", [growth.app(f"/group/app-{n}", tasks // 1000 - 1) for n in range(1000)]))


def main(agents=1000, tasks=50000):
    flags = ("--ip=127.0.0.1", "--registry=in_memory", "--long_turn=10ms")
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, growth.World(1, directory, flags) as w:
        w.start_agents(0, agents)
        with pathlib.Path(directory, "master.log").open() as log:
            for name, *request in changes(tasks):
                log.read()
                before = w.spent()
                w.ask(*request)
                cluster.wait(lambda: cluster.request(w.port, "GET", "/health", timeout=300) and not w.ask("GET", "/v2/deployments"), name, 900, 0.5)
                turns = sorted((float(re.search(r"processor_ms=([\d.]+)", line)[1]), line) for line in log if "long turn" in line)
                print(f"{name}: {(w.spent() - before) / 1e9:.2f} s of processor time, {len(turns)} long turns", flush=True)
                for _, line in turns[:-3:-1]:
                    print("   ", line[line.index("long turn"):].strip(), flush=True)


if __name__ == "__main__":
    main(*map(int, sys.argv[2:]))
