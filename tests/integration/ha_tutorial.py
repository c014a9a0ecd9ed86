"""Follow docs/tutorials/ha-cluster.md, which starts its own ZooKeeper. Run under with-dockerd."""
import os
import pathlib
import tempfile

import tutorial
from cluster import DOCKER_SOCKET, MUSTER, check, docker_containers, main


def a_reader_sees_a_failover():
    env = {**os.environ, "PATH": f"{pathlib.Path(MUSTER).resolve().parent}:{os.environ['PATH']}", "MUSTER_DOCKER_SOCKET": DOCKER_SOCKET}
    del env["MUSTER_SERVICES"], env["MUSTER_GATEWAY"]  # the reader has the defaults
    with tempfile.TemporaryDirectory(prefix="muster-tutorial-") as home:
        tutorial.follow("tutorials/ha-cluster.md", pathlib.Path(home), env)
    check(not docker_containers(), "no container is left running")


if __name__ == "__main__":
    main(a_reader_sees_a_failover)
