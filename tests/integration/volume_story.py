"""PostgreSQL and Redis survive their hosts, while clients write numbered rows: the commands of back-up-volumes.md, with a real SFTP server. Run under with-dockerd."""
import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading

import cluster
from both_servers import files, libraries, postgres_image, run
from cluster import check, wait
from howto import Page
from registry import busybox, save_image
from volume_kit import ADDRESSES, Postgres, Redis, postgres_app, site, volume

PAGE, APP_PAGE = Page("back-up-volumes.md"), Page("app-volumes.md")
DB, CACHE = "/shop/db", "/shop/cache"
FAILED, NOT_FOUND, TIMED_OUT = 1, 4, 6


def follow(s, text, page=PAGE, **variables):
    return page.run(text, cwd=s.root / "sftp", XDG_CONFIG_HOME=s.first.env["XDG_CONFIG_HOME"], **variables)


@contextlib.contextmanager
def sftp_server(folder, address="127.0.0.1"):
    folder.mkdir()
    os.makedirs("/run/sshd", exist_ok=True)
    for name in "host-key", "backup-key":
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / name)
    run("sed", "-i", r"s/$/\r/", folder / "backup-key")  # as Windows saves it
    (folder / "config").write_text(f"ListenAddress {address}:2222\nHostKey {folder}/host-key\nAuthorizedKeysFile {folder}/backup-key.pub\nStrictModes no\nPidFile none\n"
                                   "KexAlgorithms curve25519-sha256\nSubsystem sftp internal-sftp\nForceCommand internal-sftp\n")

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex((address, 2222)) == 0
    with subprocess.Popen(["/usr/sbin/sshd", "-D", "-f", folder / "config", "-E", folder / "sshd.log"]) as server:
        try:
            wait(listens, "sshd listens")
            yield server
        finally:
            server.kill()


@contextlib.contextmanager
def process_list():
    """Collects the command lines of all processes."""
    seen, over = set(), threading.Event()

    def watch():
        while not over.wait(0.2):
            for pid in filter(str.isdigit, os.listdir("/proc")):
                with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", "rb") as file:
                    seen.add(file.read())
    threading.Thread(target=watch, daemon=True).start()
    try:
        yield seen
    finally:
        over.set()


def definitions(s, in_docker):
    db = postgres_app()
    cache = {"id": CACHE, "cpus": 0.1, "mem": 64, "env": {"DIR": "data"}, "container": {"type": "MESOS", "volumes": [volume()]},
             "cmd": 'env; exec redis-server --bind "$HOST" --dir "$DIR" --appendonly yes --appendfsync always',
             "backup": {"to": "offsite", "verify": {"cmd": 'env; cd "$DIR"/appendonlydir && redis-check-aof *.manifest && grep -q RPUSH *.aof'}}}
    if in_docker == DB:
        app, layers = db, postgres_image()[0]
        db["env"]["PGDATA"] = "/data/pg"
    else:
        app, layers = cache, [[*busybox(), *files("/usr/bin/redis-server", "/usr/bin/redis-check-aof"), *libraries("/usr/bin/redis-server")]]
        cache["env"]["DIR"] = "/data"
    image = save_image(s.root / "image.tar", layers, name=f"{in_docker[1:]}:1", User=app.pop("user", ""))
    run("curl", "-sSf", "--unix-socket", cluster.DOCKER_SOCKET, "-X", "POST", "-H", "Content-Type: application/x-tar", "-T", image, "http://localhost/images/load")
    app["container"] = {"type": "DOCKER", "docker": {"image": f"{in_docker[1:]}:1"}, "volumes": [volume(), {"containerPath": "/data", "hostPath": "data", "mode": "RW"}]}
    # No schedule may interfere with the test.
    rarely = "0 0 29 2 *"
    cache["backup"]["schedule"] = cache["backup"]["verify"]["schedule"] = rarely
    return "".join(f"{key}: {json.dumps(value)}\n" for key, value in db.items()) + re.sub(r'(?<=schedule: ")[^"]+', rarely, APP_PAGE.block("postmaster.pid")), cache


def nothing_is_lost(s, writers, expected=None):
    for app, writer in writers.items():
        acknowledged = writer.goes_on()
        check(writer.address == ADDRESSES[s.host_of(app)], f"{app} runs where its data is", writer.address)
        missing = (expected[app] if expected else acknowledged) - writer.rows()
        check(not missing, f"{app} has every row", sorted(missing))


def other_than(*hosts):
    return next(host for host in reversed(ADDRESSES) if host not in hosts)


def back_up_and_prove(s, sshd):
    tasks = {task["id"] for task in s.json("task", "list")["tasks"]}
    sshd.send_signal(signal.SIGSTOP)
    [stuck] = s.json("volume", "backup", CACHE, "--timeout=100ms", code=TIMED_OUT)["operations"]
    check(stuck["id"] in s.run("volume", "backups"), "the list has the backup that waits for a silent target")
    s.run("volume", "cancel", CACHE)
    sshd.send_signal(signal.SIGCONT)
    wait(lambda: stuck["id"] not in s.run("volume", "backups"), "the backup is cancelled", every=0.3)
    s.run("volume", "cancel", stuck["id"], code=NOT_FOUND)

    said = follow(s, "volume verify", APP_PAGE)
    check(re.search(r"checked \w+ ago on host", said), "the list has the proof", said)
    s.run("volume", "backup", CACHE)
    s.wait_for_proof(CACHE)
    for row in s.volumes("shop"):
        trial = row["backup"]["trial"]
        check(trial["ok"] and trial["checked"] and trial["host"] != row["host"], "the app's check has passed on another host", row)
    check(s.run("volume", "list", "shop").count(" ago\n") == 2, "the list of volumes has both backups")
    check(tasks <= {task["id"] for task in s.json("task", "list")["tasks"]}, "no database was restarted")


def add_neighbours(s, host):
    """Put two holders with a common borrower, a pod and an idle instance onto the host. Each volume gets a file with the id of its app."""
    small, data = {"cpus": 0.1, "mem": 32}, {"container": {"type": "MESOS", "volumes": [volume(1)]}}
    others = [name for name in ADDRESSES if name != host]
    for name in others:
        s.run("node", "drain", name)
    s.apply(*({"id": f"/more/shared/{name}", "holdsOnly": True, **data} for name in "ab"),
            {"id": "/more/shared/user", "cmd": "exec sleep 1000", **small, "borrows": [{"containerPath": name, "app": f"/more/shared/{name}", "volume": "data"} for name in "ab"]},
            {"id": "/more/idle", "cmd": "exec sleep 1000", **small, **data},
            {"id": "/more/pod", "volumes": [{"name": "data", "persistent": {"size": 1}}],
             "containers": [{"name": "one", "resources": small, "exec": {"command": {"shell": "exec sleep 1000"}}, "volumeMounts": [{"name": "data", "mountPath": "data"}]}]})
    s.run("app", "scale", "/more/idle", 0)
    for name in others:
        s.run("node", "undrain", name)
    for row in s.volumes("more"):
        (s.directory(row) / "owner").write_text(row["app"])


def move_and_drain(s, writers):
    host = other_than(s.host_of(DB), s.host_of(CACHE))
    follow(s, "volume move", NEW=host)
    s.run("volume", "move", s.volumes(CACHE)[0]["id"], f"--to={host}")
    check(s.host_of("shop") == host, "both databases have moved")
    nothing_is_lost(s, writers)

    add_neighbours(s, host)
    follow(s, "--move-volumes", OLD=host)
    check(host not in [row["host"] for row in s.volumes("/")], "the drain has moved every volume")
    check([(s.directory(row) / "owner").read_text() for row in s.volumes("more")] == ["/more/idle", "/more/pod", "/more/shared/a", "/more/shared/b"], "each has its data")
    shared = s.host_of("more/shared")
    wait(lambda: sorted(task["app"] for task in s.json("task", "list")["tasks"] if task["state"] == "running") == ["/more/pod", "/more/shared/user", CACHE, DB],
         f"the borrower runs again on {shared}, and the idle app does not", every=0.3)
    nothing_is_lost(s, writers)
    s.run("node", "undrain", host)


def lose_a_host(s, writers, saved):
    host = s.host_of(DB)
    if s.host_of(CACHE) != host:
        s.run("volume", "move", CACHE, f"--to={host}")
    saved[DB] = writers[DB].goes_on()
    s.run("volume", "backup", DB)  # Redis comes back from a backup that is older than its moves
    s.processes[host].kill()
    s.kill_below(s.root / host / "agent")
    shutil.rmtree(s.root / host / "agent", ignore_errors=True)
    wait(lambda: f"agent {host}: waits" in s.run("status", "--details"), "the master misses the agent", every=0.3)
    follow(s, "node remove", DEAD=host)
    wait(lambda: s.run("volume", "backups").count("has lost its data") == 2, "both instances are lost", every=0.3)
    # Redis has the whole restore of PostgreSQL to start by mistake.
    follow(s, "--backup=latest", APP_PAGE)
    wait(lambda: "--backup=latest" in s.run("app", "why", CACHE), "the instance says what it waits for", 20, every=0.3)
    check(not s.json("task", "list", CACHE)["tasks"], "an instance with backups does not start empty")
    said = s.run("volume", "restore", CACHE, "--backup=00000000", code=FAILED)
    check("00000000" in said, "a failed operation gives its reason", said)
    chosen = other_than(host)
    s.run("volume", "restore", CACHE, "--backup=" + s.json("volume", "backups", CACHE)["instances"][0]["backups"][0]["id"], f"--node={chosen}")
    check(s.host_of(CACHE) == chosen, "the data is on the chosen host")
    nothing_is_lost(s, writers, saved)


def retire_a_host(s, writers, saved):
    said = s.run("node", "drain", s.host_of(CACHE), "--move-volumes", "--gone")
    check("empty" not in said, "the drain warns of no loss", said)
    nothing_is_lost(s, writers, saved)


def secrets_have_not_leaked(s, secrets, commands):
    """The tasks and checks print their variables into their sandboxes."""
    texts = {"the process list": b"\n".join(commands)}
    for path in cluster.paths(s.root, "host*/*.log") + [path for host in ADDRESSES for path in cluster.files_below(s.root / host / "agent/slaves")]:
        if path.is_file() and "data" not in path.parts:
            texts[path] = path.read_bytes()
    check(b"restic" in texts["the process list"] and any(b"PGDATA=" in text for text in texts.values()), "the test sees restic, and the variables of tasks")
    leaks = [place for place, text in texts.items() if any(secret.encode() in text for secret in secrets)]
    check(not leaks, "login and password are in no log, task or process list", leaks)


def story(in_docker):
    with site() as s, sftp_server(s.root / "sftp") as sshd, process_list() as commands, Postgres() as db, Redis() as cache:
        writers = {DB: db, CACHE: cache}
        said = s.apply(*definitions(s, in_docker))
        check(said.count("muster backup target add offsite") == 2, "apply warns of the missing target", said)
        check(s.run("volume", "list").count(" none") == 2, "no volume has a backup yet")
        saved = {app: writer.goes_on() for app, writer in writers.items()}
        said = follow(s, "target add", URL=f"sftp://root@127.0.0.1:2222/{s.root}/sftp/store")
        [password] = re.findall(r"^Password: (\S+)", said, re.M)
        back_up_and_prove(s, sshd)
        move_and_drain(s, writers)
        lose_a_host(s, writers, saved)
        secrets_have_not_leaked(s, [password, *(s.root / "sftp/backup-key").read_text().splitlines()[2:-2]], commands.copy())
        retire_a_host(s, writers, saved)
        print(f"     {len(db.acknowledged)} and {len(cache.acknowledged)} rows")


def native_postgresql_and_redis_in_docker():
    story(CACHE)


def postgresql_in_docker_and_native_redis():
    story(DB)


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(native_postgresql_and_redis_in_docker, *([] if os.environ.get("TEST_SHORT") else [postgresql_in_docker_and_native_redis]))
