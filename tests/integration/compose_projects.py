"""The projects in projects/ run from their unchanged files on three hosts, and keep their data through a release. Run under with-dockerd and with-zookeeper 1.

With COMPOSE_PEER=/path/to/docker-compose, that program runs them instead. The long form runs `orders`. `blog` also needs the packages mariadb-server, php-fpm
and php-mysql, and `metrics` needs prometheus and prometheus-node-exporter."""
import contextlib
import glob
import http.client
import os
import pathlib
import shutil
import subprocess
import tempfile

import cluster
from both_kit import owned
from both_servers import NGINX, POSTGRES, files, libraries, postgres_image, run, system
from cluster import check, request, wait
from compose_story import engine
from registry import entry, save_image
from services_kit import ThreeHosts

PEER = os.environ.get("COMPOSE_PEER")


def image(*programs, user=("app", 1000), more=(), **config):
    return [[*system(*user), *files(*programs), *libraries(*programs), *more]], {"Env": [f"PATH={POSTGRES}/bin:/usr/sbin:/usr/bin:/bin"], **config}


@contextlib.contextmanager
def project(name, images):
    """Yields the project's folder, and a function that brings it up."""
    with tempfile.TemporaryDirectory(prefix="muster-project-") as top, contextlib.ExitStack() as stack:
        folder = shutil.copytree(pathlib.Path(__file__).parent / "projects" / name, pathlib.Path(top, name))
        saved = [save_image(pathlib.Path(top, f"{tag}.tar"), layers, name=f"{tag}:latest", **config) for tag, (layers, config) in images.items()]
        for path in saved:
            run("docker", "load", "-qi", str(path))
        os.environ["DOCKER_BUILDKIT"] = "0"  # BuildKit would ask a registry for the base image
        if PEER:
            stack.callback(subprocess.run, [PEER, "down", "--volumes"], cwd=folder, capture_output=True)
            yield folder, lambda: run(PEER, "--project-directory", folder, "up", "-d", "--build", "--force-recreate")
            return
        c = ThreeHosts()
        for agent in c.agents[1:]:
            stack.enter_context(engine(agent, pathlib.Path(top, agent.name), saved))
        with c:
            yield folder, lambda: (print(c.muster("apply", "-f", str(folder / "compose.yaml"))), c.muster("diff", "-f", str(folder / "compose.yaml")))


def get(port, path):
    with contextlib.suppress(OSError, http.client.HTTPException):
        return request(port, "GET", path)[2]


def counts_through_a_release(name, version_file, images):
    """The project's page has its version and a count, which /add raises."""
    with project(name, images) as (folder, up):
        for count, version in enumerate(("one", "two")):
            (folder / version_file).write_text(version)
            up()
            wait(lambda: get(8000, "/") == f"{version} {count}", f"version {version} has the data", every=0.3)
            get(8000, "/add")
            wait(lambda: get(8000, "/") == f"{version} {count + 1}", f"version {version} writes", every=0.3)
            # The next release also replaces the servers that have the data.
            (folder / "compose.yaml").write_text((folder / "compose.yaml").read_text().replace("restart: always\n", f"restart: always\n    environment: {{AFTER: {version}}}\n"))


def orders():
    python = os.path.realpath("/usr/bin/python3")
    modules = [path for path in glob.glob(python.replace("/bin/", "/lib/") + "/**/*.py", recursive=True) if "/test/" not in path]
    counts_through_a_release("orders", "app/version", {
        "postgres": postgres_image(), "redis": image("/usr/bin/redis-server", Volumes={"/data": {}}),
        "python": image("/usr/bin/python3", "/usr/bin/redis-cli", f"{POSTGRES}/bin/psql", more=files(*modules))})


def blog():
    fpm, modules = max(glob.glob("/usr/sbin/php-fpm*")), [max(glob.glob(f"/usr/lib/php/*/{name}.so")) for name in ("mysqlnd", "mysqli")]
    pool = b"[global]\nerror_log = /proc/self/fd/2\n[www]\nuser = app\nlisten = 9000\npm = static\npm.max_children = 2\n"
    start = """[ -d /var/lib/mysql/mysql ] || mariadb-install-db --no-defaults --basedir=/usr --datadir=/var/lib/mysql --force --user=mysql
        exec mariadbd --no-defaults --datadir=/var/lib/mysql --socket=/tmp/socket --user=mysql --skip-grant-tables --skip-name-resolve"""
    counts_through_a_release("blog", "site/version", {
        "nginx": image(NGINX, user=("nginx", 101), more=[entry("var/lib/nginx")], Cmd=["nginx", "-g", "daemon off;"], StopSignal="SIGQUIT", ExposedPorts={"80/tcp": {}}),
        "php": image(fpm, *modules, more=[entry("etc/pool.conf", pool), *files("/usr/share/zoneinfo/UTC")], StopSignal="SIGQUIT", ExposedPorts={"9000/tcp": {}},
                     Cmd=[fpm, "-F", "-y", "/etc/pool.conf", *(f"-dextension={module}" for module in modules)]),
        "mariadb": image("/usr/sbin/mariadbd", "/usr/bin/my_print_defaults", user=("mysql", 999), Cmd=["sh", "-c", start], Volumes={"/var/lib/mysql": {}},
                         more=[*files("/usr/bin/mariadb-install-db", "/usr/share/mysql"), owned(entry("var/lib/mysql"), 0o755, 999, 999)])})


def metrics():
    def jobs():
        answer = get(9090, "/api/v1/query?query=count_over_time(node_load1[1h])")
        return {row["metric"]["job"] for row in answer["data"]["result"]} if isinstance(answer, dict) else None
    images = {"prometheus": image("/usr/bin/prometheus", more=[owned(entry("prometheus"), 0o755, 1000, 1000)], Entrypoint=["prometheus"], User="app"),
              "node-exporter": image("/usr/bin/prometheus-node-exporter", Entrypoint=["prometheus-node-exporter"])}
    with project("metrics", images) as (folder, up):
        up()
        wait(lambda: jobs() == {"one"}, "Prometheus reads the exporter", every=0.3)
        settings = folder / "prometheus/prometheus.yml"
        settings.write_text(settings.read_text().replace("job_name: one", "job_name: two"))
        up()
        wait(lambda: jobs() == {"one", "two"}, "Prometheus has its new settings and its old series", every=0.3)
        check(subprocess.run(["curl", "-sf", "--noproxy", "*", "http://10.77.0.1:9090/-/ready"], capture_output=True).returncode != 0, "its port is only on the loopback")


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(orders, blog, metrics)
