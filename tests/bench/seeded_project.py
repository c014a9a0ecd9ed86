"""A Compose project from a seed, for the benchmarks: web servers, with dependencies, volumes, health checks and domains.

Each service publishes a port, and serves its version there. The first has the volume `data`, and the others depend on it."""
import json
import random

CHECK = {"test": ["CMD", "wget", "-qO", "/dev/null", "http://127.0.0.1/"], "interval": "5s"}
STORE = "s0"


class SeededProject:
    def __init__(self, folder, first_port, size, seed):
        dice = random.Random(f"{seed} {size}")
        self.folder, self.first_port, self.versions = folder, first_port, [1] * size
        self.settings = [{"volumes": ["data:/data"]}]
        for n in range(1, size):
            own = {"depends_on": sorted({STORE, f"s{dice.randrange(n // 3 + 1)}"}), "environment": {f"SETTING_{k}": dice.randbytes(8).hex() for k in range(dice.randrange(12))}}
            if dice.random() < 0.3:
                own["healthcheck"] = CHECK
            if dice.random() < 0.3:
                own["x-muster"] = {"expose": [{"port": 80, "host": f"s{n}.{folder.name}.test"}]}
            if n > 2 and dice.random() < 0.2:
                own["volumes"] = [f"own{n}:/data"]
            self.settings.append(own)
        self.last = f"s{size - 1}"
        folder.mkdir()
        self.write()

    def write(self):
        # With `init`, the server exits at once on SIGTERM.
        services = {f"s{n}": {"image": "busybox", "init": True, "restart": "unless-stopped", "ports": [f"{self.first_port + n}:80"],
                              "command": ["sh", "-c", f"echo v{version} | tee /tmp/index.html; exec httpd -f -h /tmp"], **own}
                    for n, (version, own) in enumerate(zip(self.versions, self.settings))}
        volumes = {mount.partition(":")[0]: {} for own in self.settings for mount in own.get("volumes", [])}
        (self.folder / "compose.yaml").write_text(json.dumps({"services": services, "volumes": volumes}))

    def change_last(self):
        self.versions[-1] += 1
        self.write()

    def pages(self):
        return {self.first_port + n: f"v{version}\n" for n, version in enumerate(self.versions)}
