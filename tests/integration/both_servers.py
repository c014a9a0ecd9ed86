"""Real nginx, PostgreSQL and Java under both containerizers. The images hold this host's Debian packages, and are made as the usual images of these programs are."""
import concurrent.futures
import contextlib
import glob
import os
import pathlib
import re
import shutil
import subprocess
import sysconfig

from both_kit import KINDS, output, owned
from cluster import check, connect, request, wait
from registry import busybox, entry

NGINX = "/usr/sbin/nginx"
POSTGRES = max(glob.glob("/usr/lib/postgresql/*/bin/postgres"), default="").removesuffix("/bin/postgres")
PGDATA = "/var/lib/postgresql/data"
IS_INSTALLED = os.path.exists(NGINX) and POSTGRES and shutil.which("jlink")


def run(*args):
    done = subprocess.run(args, capture_output=True, text=True, timeout=120, check=False)
    check(done.returncode == 0, f"{args[0]} succeeds", done)
    return done.stdout


def files(*paths, below="/"):
    """The entries for these files and folders of the host."""
    found = [p for path in map(pathlib.Path, paths) for p in ([path] if path.is_file() else sorted(path.rglob("*"))) if p.is_file()]
    return [entry(str(path.relative_to(below)), path.read_bytes()) for path in found]


def libraries(*programs):
    """The system's own copies. A compiler may have installed others, in a directory that an image does not search."""
    listed = run("env", f"LD_LIBRARY_PATH=/lib/{sysconfig.get_config_var('MULTIARCH')}", "ldd", *programs)
    return files(*sorted(set(re.findall(r"(?:=> |\t)(/(?:usr/)?lib\S+) \(", listed))))


def system(user, uid):
    return [*(e for e in busybox() if e[0].name not in ("tmp", "etc/passwd", "etc/group")), owned(entry("tmp"), 0o1777),
            entry("etc/passwd", f"root:x:0:0::/root:/bin/sh\n{user}:x:{uid}:{uid}::/:/bin/sh\n".encode()), entry("etc/group", f"root:x:0:\n{user}:x:{uid}:\n".encode())]


def create(c, image, path, port=None, **members):
    """The app under both containerizers, with a persistent volume at `path`. With a port, it has a network of its own."""
    container = {"volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 100}}, {"containerPath": path, "hostPath": "data", "mode": "RW"}]}
    if port:
        container["portMappings"] = [{"containerPort": port, "hostPort": 0}]
        members["networks"] = [{"mode": "container/bridge"}]
    return [c.create(image, kind, image, container, mem=256, **members) for kind in KINDS]


def start_again(c, app_id, task, text, name="stdout"):
    c.wait_ended(task)
    c.accepted("PUT", f"/v2/apps/{app_id}", {"instances": 1})
    return c.started(app_id, text, name)


def for_both(story, apps):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(story, apps))


def nginx_finishes_a_slow_request_and_keeps_the_upload(c):
    config = b"""user nginx; pid /tmp/nginx.pid; error_log /var/log/nginx/error.log notice; worker_processes 2; events {}
        http { access_log /var/log/nginx/access.log; server { listen 80; root /srv; dav_methods PUT; } }"""
    script = b'#!/bin/sh\nset -e\necho "configuration complete" >/dev/stderr\nchown nginx /srv\nexec "$@"\n'
    c.add_image("nginx", [[*system("nginx", 101), *files(NGINX), *libraries(NGINX), entry("etc/nginx/nginx.conf", config), entry("var/lib/nginx"),
                           entry("var/log/nginx/access.log", link="/dev/stdout"), entry("var/log/nginx/error.log", link="/dev/stderr"), entry("entrypoint.sh", script)]],
                Entrypoint=["/entrypoint.sh"], Cmd=["nginx", "-g", "daemon off;"], StopSignal="SIGQUIT", ExposedPorts={"80/tcp": {}})

    def story(app_id):
        task = c.started(app_id, "start worker process ", "stderr")
        with connect(task["ports"][0]) as client, client.makefile("rb") as answer:
            client.sendall(b"PUT /upload HTTP/1.1\r\nHost: test\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\nslow")
            check(b" 100 " in answer.readline() + answer.readline(), f"{app_id} has begun with the request")
            c.stop(app_id)
            wait(lambda: output(task, "stderr").count("shutting down") == 3 or "exit" in output(task, "stderr"), f"{app_id} begins to stop")
            with contextlib.suppress(OSError):
                client.sendall(b" body")
            status = answer.readline()
            check(b" 201 " in status, f"{app_id} finishes the request", status, output(task, "stderr"))
        again = start_again(c, app_id, task, "start worker process ", "stderr")
        log = output(task, "stderr")
        check(log.startswith("configuration complete\n") and log.count("exited with code 0") == 2 and "PUT /upload" in output(task), f"the logs of {app_id} are whole", log)
        check(request(again["ports"][0], "GET", "/upload")[2] == "slow body", f"{app_id} has kept the file")
        c.stop(app_id)
        c.wait_ended(again)
    for_both(story, create(c, "nginx", "/srv", 80))


def postgres_image(*more):
    """The layers and the configuration, with more programs of PostgreSQL."""
    programs = [f"{POSTGRES}/{name}" for name in (*more, "bin/postgres", "bin/initdb", "lib/plpgsql.so", "lib/dict_snowball.so")]
    script = b"""#!/bin/sh
        set -e
        chmod 700 "$PGDATA"
        if [ ! -s "$PGDATA/PG_VERSION" ]; then
            initdb --auth=trust --no-sync ${POSTGRES_PASSWORD_FILE:+--pwfile=$POSTGRES_PASSWORD_FILE}
            method=${POSTGRES_PASSWORD_FILE:+scram-sha-256}
            echo "host all all all ${method:-trust}" >>"$PGDATA/pg_hba.conf"
        fi
        exec "$@"
    """
    layer = [*system("postgres", 999), *files(*programs, POSTGRES.replace("/lib/", "/share/"), "/usr/share/zoneinfo/UTC"), *libraries(*programs),
             owned(entry("var/run/postgresql"), 0o3777, 999, 999), owned(entry(PGDATA[1:]), 0o1777, 999, 999), entry("entrypoint.sh", script)]
    return [layer], {"Entrypoint": ["/entrypoint.sh"], "Cmd": ["postgres", "-c", "listen_addresses=*"], "User": "postgres", "StopSignal": "SIGINT",
                     "Volumes": {PGDATA: {}}, "Env": [f"PATH={POSTGRES}/bin:/bin", f"PGDATA={PGDATA}"]}


def postgresql_shuts_down_cleanly_and_keeps_its_rows(c):
    layers, config = postgres_image()
    c.add_image("postgres", layers, **config)

    def psql(task, statement):
        return [f"{POSTGRES}/bin/psql", "-XAtq", "-h", "127.0.0.1", "-p", str(task["ports"][0]), "-U", "postgres", "-c", statement]

    def story(app_id):
        task = c.started(app_id, "ready to accept connections", "stderr")
        run(*psql(task, "create table notes as select 'kept' as note"))
        # After SIGTERM instead of the image's SIGINT, the server would wait for this session.
        session = subprocess.Popen(psql(task, "select pg_sleep(1000)"), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            wait(lambda: run(*psql(task, "select count(*) from pg_stat_activity where wait_event = 'PgSleep'")) == "1\n", "the session is open", every=0.1)
            c.stop(app_id)
            told = session.communicate(timeout=60)[1]
        finally:
            session.kill()
        # SIGINT to the session's own process would cancel its statement instead.
        check("terminating connection due to administrator command" in told, f"{app_id} ends its sessions itself", told)
        again = start_again(c, app_id, task, "ready to accept connections", "stderr")
        log = output(task, "stderr")
        check("received fast shutdown request" in log and "database system is shut down" in log, f"{app_id} has shut down cleanly", log)
        check("database system was shut down at" in output(again, "stderr"), f"{app_id} needs no recovery", output(again, "stderr"))
        check(run(*psql(again, "select note from notes")) == "kept\n", f"{app_id} has kept its rows")
        c.stop(app_id)
        c.wait_ended(again)
    for_both(story, create(c, "postgres", PGDATA, 5432))


JAVA = """
import java.nio.file.*;

public class Service {
    public static void main(String[] args) throws Exception {
        Path note = Path.of("/data/note");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                Files.writeString(note, "the hook ran");
            } catch (java.io.IOException e) {
                e.printStackTrace();
            }
        }));
        System.out.printf("heap %d, processors %d, %s, ready%n", Runtime.getRuntime().maxMemory() >> 20, Runtime.getRuntime().availableProcessors(),
            Files.exists(note) ? Files.readString(note) : "no note");
        Thread.sleep(Long.MAX_VALUE);
    }
}
"""


def java_fits_its_heap_to_the_limit_and_runs_its_shutdown_hook(c):
    top = c.dir / "java"
    (top / "app").mkdir(parents=True)
    (top / "app/Service.java").write_text(JAVA)
    quick = ["-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"]
    run("javac", *quick, top / "app/Service.java")
    run("jlink", *quick, "--add-modules=java.base", f"--output={top}/opt/java")
    needed = libraries(top / "opt/java/bin/java", top / "opt/java/lib/server/libjvm.so")
    c.add_image("java", [[*system("app", 1000), *needed, *files(top, below=top), owned(entry("data"), 0o755, 1000, 1000)]],
                Entrypoint=["/bin/sh", "-c", "java $JAVA_OPTS Service; echo java has ended"], User="1000:1000", WorkingDir="/app", Volumes={"/data": {}},
                Env=["PATH=/opt/java/bin:/bin", "JAVA_OPTS=-XX:MaxRAMPercentage=50"])

    def story(app_id):
        task = c.started(app_id, "ready\n")
        heap, rest = re.fullmatch(r"heap (\d+), (.*)\n", output(task)).groups()
        check(100 < int(heap) <= 128 and rest == "processors 1, no note, ready", f"{app_id} sees its limits", output(task))
        c.stop(app_id)
        again = start_again(c, app_id, task, "ready\n")
        check("the hook ran" in output(again), f"the hook of {app_id} has written to the volume", output(again), output(task, "stderr"))
        c.stop(app_id)
        c.wait_ended(again)
    for_both(story, create(c, "java", "/data", resourceLimits={"cpus": 1}))
