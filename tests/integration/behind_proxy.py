"""The client behind a real nginx with its default limit for bodies. Run under with-dockerd.

The long form also has nginx's default idle timeout of 60 s."""
import contextlib
import hashlib
import json
import os
import select
import socket
import subprocess
import time

import cluster
from cluster import check, wait
from differential_kit import HOST, Project, one_host

IDLE_S = 15 if cluster.IS_SHORT else 60
GOOD, NO_UPGRADE, SMALL, NO_MASTER, DENYING, CLOSED, FORWARDED = cluster.free_ports(7)
DATA = os.urandom(3_300_000)
SERVICE = {"init": True, "stop_grace_period": "0s", "x-muster": {"release": {"watchSeconds": 0}}}


@contextlib.contextmanager
def nginx(c):
    plain = f"proxy_pass http://127.0.0.1:{c.api}; proxy_http_version 1.1; proxy_set_header Host $http_host;"
    upgrade = "proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_upgrade;"
    servers = {GOOD: plain + upgrade + f"proxy_read_timeout {IDLE_S}s;" * cluster.IS_SHORT, NO_UPGRADE: plain, SMALL: plain + "client_max_body_size 100k;",
               NO_MASTER: f"proxy_pass http://127.0.0.1:{CLOSED};", DENYING: "return 401;"}
    lines = [f"daemon off; master_process off; user root; pid {c.dir}/nginx.pid; error_log {c.dir}/nginx.errors; events {{}} http {{ access_log off;",
             "map $http_upgrade $connection_upgrade { default upgrade; '' close; }",
             *(f"{kind}_temp_path {c.dir}/nginx-{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")),
             *(f"server {{ listen 127.0.0.1:{port}; location / {{ {text} }} }}" for port, text in servers.items()), "}"]
    (c.dir / "nginx.conf").write_text("\n".join(lines))
    with subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-c", c.dir / "nginx.conf"]) as process:
        try:
            wait((c.dir / "nginx.pid").exists, "nginx listens")
            yield
        finally:
            process.kill()


def environment(port, **more):
    own = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    return {**own, "DOCKER_BUILDKIT": "0", "MUSTER_URL": f"http://127.0.0.1:{port}", **more}


def muster(p, *words, port=GOOD, fails=False, **env):
    done = subprocess.run([p.muster, *words], cwd=p.dir, env=environment(port, **env), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=300, check=False)
    if os.environ.get("VERBOSE"):
        print(*words, f"-> {done.returncode}\n{done.stdout}", flush=True)
    check(bool(done.returncode) == fails, f"{words} {'fails' if fails else 'succeeds'}", done.stdout)
    return done.stdout


def read_until(process, text):
    seen = b""
    while text not in seen:
        piece = process.stdout.read(1) if select.select([process.stdout], [], [], 120)[0] else b""
        check(piece, f"{process.args} prints {text}", seen)
        seen += piece
    return seen


@contextlib.contextmanager
def idle_connections(p):
    with contextlib.ExitStack() as stack:
        def begin(*words):
            process = stack.enter_context(subprocess.Popen([p.muster, *words], cwd=p.dir, env=environment(GOOD), bufsize=0,
                                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
            stack.callback(process.kill)
            return process
        shells = [begin("compose", verb, "echo", "sh", "-c", "echo waiting; read word; echo got $word; exit 3") for verb in ("exec", "run")]
        logs, forward = begin("app", "logs", "-f", "idle/echo"), begin("forward", "idle/echo", f"{FORWARDED}:7")
        read_until(logs, b"first\n")
        read_until(forward, b"Forwarding")
        for shell in shells:
            read_until(shell, b"waiting\n")
        connection = stack.enter_context(socket.create_connection(("127.0.0.1", FORWARDED), timeout=60))
        connection.sendall(b"a")
        check(connection.recv(1) == b"a", "the port is forwarded")
        idle_until = time.monotonic() + IDLE_S + 1
        yield
        wait(lambda: time.monotonic() > idle_until and "upstream timed out" in (p.c.dir / "nginx.errors").read_text(), "nginx closes the idle log stream", 200)
        for shell in shells:
            said = shell.communicate(b"it\n", timeout=120)[0]
            check(b"got it" in said and shell.returncode == 3, f"{shell.args} survives", said)
        connection.sendall(b"b")
        check(connection.recv(1) == b"b", "the forwarded connection survives")
        muster(p, "compose", "exec", "echo", "sh", "-c", "echo second > /proc/1/fd/1")
        said = read_until(logs, b"second\n")
        check(said.count(b"\n") == 1, "logs continues without a message or a repeated line", said)


def uploads_fit_the_limit(p):
    for name in "app/big", "writable/big", "readable/big":
        p.write(name, DATA)
    p.write("app/Dockerfile", "FROM probe\nCOPY big /\n")
    web = {**SERVICE, "build": "app", "command": "sleep 600", "volumes": ["./writable:/writable", "./readable:/readable:ro"]}
    p.write("compose.yaml", json.dumps({"services": {"web": web}}))
    said = muster(p, "compose", "up", "-d", port=SMALL, fails=True)
    check(f"127.0.0.1:{SMALL} returned status 413" in said and "client_max_body_size" in said, "a lower limit is named", said)
    muster(p, "compose", "up", "-d")
    muster(p, "compose", "cp", "app/big", "web:/copied")
    said = muster(p, "compose", "exec", "web", "sha256sum", "/big", "/writable/big", "/readable/big", "/copied")
    check(said.count(hashlib.sha256(DATA).hexdigest()) == 4, "all files arrive whole", said)


def errors_name_the_proxy(p):
    remote = {"MUSTER_URL": f"https://{HOST}:{CLOSED}"}
    for words, more, wanted in [("app list", {"port": NO_MASTER}, f"proxy or web server at 127.0.0.1:{NO_MASTER} returned status 502"),
                                ("app list", {"port": DENYING}, "credentials of its own"),
                                ("compose exec echo true", {"port": NO_UPGRADE}, "A proxy has removed"),
                                ("app list", {**remote, "https_proxy": f"http://me:hidden@127.0.0.1:{CLOSED}"}, f"proxy 127.0.0.1:{CLOSED} in https_proxy is unreachable"),
                                ("secret delete x", {**remote, "https_proxy": f"127.0.0.1:{DENYING}"}, f"proxy 127.0.0.1:{DENYING} in https_proxy returned status 40")]:
        said = muster(p, *words.split(), fails=True, **more)
        check(wanted in said and not any(text in said for text in ("No master", "marathon_port", "muster login", "hidden", "anyway")), f"{more} gives {wanted!r}", said)
    said = muster(p, "app", "list", fails=True, **remote, https_proxy=f"127.0.0.1:{CLOSED}", no_proxy=HOST)
    check("No master responds" in said and "proxy" not in said, "an unused proxy is not blamed", said)


def the_client_works_behind_nginx():
    with one_host() as c, nginx(c), Project("idle", c) as idle, Project("uploads", c) as uploads:
        idle.write("compose.yaml", json.dumps({"services": {"echo": {**SERVICE, "image": "probe", "command": "sh -c 'echo first; exec nc -ll -p 7 -e cat'"}}}))
        muster(idle, "compose", "up", "-d")
        with idle_connections(idle):
            errors_name_the_proxy(idle)
            uploads_fit_the_limit(uploads)


if __name__ == "__main__":
    cluster.main(the_client_works_behind_nginx)
