"""Sixty idle services fit on a host with 2 cores, 4 GB of memory and 40 GB of disk. The short form has a sixth of each. Run under with-dockerd."""
import json

import cluster
from cluster import check
from differential_kit import Project, one_host


def idle_services_fit():
    share = 6 if cluster.IS_SHORT else 1
    names = [f"s{n}" for n in range(60 // share)]
    services = {name: {"image": "probe", "command": f"ready {name}", "ports": [f"{8600 + n}:80"], "volumes": ["${OUT}:/out", f"{name}:/data"]}
                for n, name in enumerate(names)}
    # The kernel and the agent keep a part of the memory and of the disk.
    with one_host(f"cpus:{2 / share:.2f};mem:{2800 // share};disk:{33000 // share};ports:[31000-32000]") as c, Project("idle", c) as p:
        p.write("compose.yaml", json.dumps({"services": services, "volumes": dict.fromkeys(names)}))
        p.up()
        check("Warning" not in p.said and p.said.count("by its tag") == 1, "a local image gets one note", p.said)
        p.wait_ready(*names)
        p.up()
        check("Nothing to change" in p.said, "the sizes stay", p.said)


if __name__ == "__main__":
    cluster.main(idle_services_fit)
