"""Whom the daemons serve by default: without passwords only the trusted users of their own machine, and with passwords only those who sign in."""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile

from cluster import MUSTER, Cluster, Process, check, main, processes_with, request, wait
from v0_scheduler import Driver
from v1_scheduler import Scheduler, scalar, task

NOBODY, OTHER = 65534, 4321
OWN_IP, FAR_IP = "10.88.0.1", "10.88.0.2"
APP = {"id": "/a", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32}
EXECUTOR = pathlib.Path(__file__).resolve().parent / "python_executor.py"
SUBSCRIBE = {"type": "SUBSCRIBE", "subscribe": {"framework_info": {"user": "nobody", "name": "n"}}}
os.environ.pop("MUSTER_OPEN_CLUSTER", None)


def run(*words):
    return subprocess.run([str(word) for word in words], check=True, capture_output=True, text=True, timeout=60).stdout


@contextlib.contextmanager
def user(uid):
    """The sockets that this process opens meanwhile belong to that user."""
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)


def ask_as(uid, *args, **kw):
    with user(uid):
        status, _, body = request(*args, **kw)
    return status, str(body)


@contextlib.contextmanager
def far_host():
    """Another machine at FAR_IP. Yields the words that run a command there."""
    holder = subprocess.Popen(["unshare", "--net", "sleep", "600"])
    try:
        wait(lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != os.readlink("/proc/self/ns/net"), "the far host exists")
        there = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
        run("ip", "link", "add", "near", "type", "veth", "peer", "name", "far", "netns", holder.pid)
        for prefix, link, ip in ([], "near", OWN_IP), (there, "far", FAR_IP):
            run(*prefix, "ip", "address", "add", f"{ip}/24", "dev", link)
            run(*prefix, "ip", "link", "set", link, "up")
        run(*there, "ip", "link", "set", "lo", "up")
        yield there
    finally:
        subprocess.run(["ip", "link", "delete", "near"], check=False)
        holder.kill()
        holder.wait()


@contextlib.contextmanager
def replaced(path, source):
    run("mount", "--bind", source, path)
    try:
        yield
    finally:
        run("umount", "--lazy", path)


def bare(*flags, agent_flags=(), **kw):
    """A master and an agent without flags about addresses."""
    c = Cluster(flags, docker="", two_processes=True, agent_flags=agent_flags, **kw)
    c.dir.chmod(0o755)
    for p in c.processes:
        p.args = [arg for arg in p.args if arg not in ("--ip=127.0.0.1", "--hostname=127.0.0.1")]
    return c


def restart(process, *flags):
    process.stop()
    usual, process.args = process.args, [*process.args, *flags]
    process.start()
    process.args = usual


def status_at(port, path, **kw):
    with contextlib.suppress(OSError):
        return request(port, "GET", path, **kw)[0]
    return None


def advice(c, **kw):
    return " ".join(c.ask("GET", "/muster/status", **kw)[2].get("advice", []))


def another_machine_gets_nothing():
    with far_host() as there, bare() as c:
        master, agent = c.processes
        listeners = {line.split()[3] for line in run("ss", "-Hltn").splitlines()}
        check(listeners == {f"127.0.0.1:{port}" for port in (c.port, c.api, c.agent_port)}, "the daemons listen on loopback", listeners)
        (row,) = request(c.port, "GET", "/slaves")[2]["slaves"]
        check("@127.0.0.1:" in row["pid"] and row["hostname"] == socket.gethostname(), "the agent advertises loopback, and keeps its name", row)
        check(not advice(c), "the default needs no advice", advice(c))

        # The host's own address counts as its machine, whether or not the master listens there.
        agent.args = [f"--master={OWN_IP}:{c.port}" if arg.startswith("--master=") else arg for arg in agent.args]
        master.stop()
        restart(agent)
        master.start()
        c.wait_ready()
        restart(master, f"--ip={OWN_IP}")
        wait(lambda: status_at(c.api, "/v2/apps", host=OWN_IP) == 200 and request(c.port, "GET", "/state", host=OWN_IP)[2]["activated_slaves"] == 1, "the agent is back")

        def from_far(*options):
            return run(*there, "curl", "-s", "--noproxy", "*", "-w", "%{http_code}", *options, f"http://{OWN_IP}:{c.api}/v2/apps")
        # The kernel's table would name root's listener, which has the number of the client's port.
        with socket.create_server(("0.0.0.0", 700)):
            for said in from_far(), from_far("--local-port", "700"):
                check(said.endswith("403") and "muster init" in said and "--open_cluster" in said, "the far host is told both ways on", said)
        restart(master, "--open_cluster")
        wait(lambda: status_at(c.api, "/v2/apps") == 200, "the master is back")
        check(from_far().endswith("200") and ask_as(NOBODY, c.api, "GET", "/v2/apps")[0] == 200, "an open cluster serves everybody")
        check("--open_cluster" in advice(c) and "open" not in str(c.get("/muster/status")["problems"]), "the status reports it", advice(c))


def a_daemon_that_needs_other_machines_refuses_to_start():
    rows = [
        ("master", "--ip=0.0.0.0"), ("master", "--http_address=::"), ("master", f"--advertise_ip={FAR_IP}"), ("local", "--ip=0.0.0.0"),
        ("master", f"--zk=zk://user:se@cret@localhost:2181,{FAR_IP}:2181/mesos"),
        ("master", "--zk=zk://localhost:2181/mesos", "--registry=replicated_log", "--quorum=2", f"--log_peers=127.0.0.1:5050,{FAR_IP}:5050"),
        ("agent", f"--master=127.0.0.1:5050,{FAR_IP}:5050"), ("agent", f"--master=zk://{FAR_IP}:2181/mesos"), ("agent", "--master=[fd00::2]:5050"),
        ("scheduler", f"--master={FAR_IP}:5050"), ("scheduler", f"--master=zk://{FAR_IP}/mesos"),
        ("master", "--ip=0.0.0.0", "--no-authenticate_http_readwrite"),
    ]
    with far_host() as there, tempfile.TemporaryDirectory() as directory:
        for row in rows:
            said = subprocess.run([MUSTER, *row, f"--work_dir={directory}"], capture_output=True, text=True, timeout=60, check=False)
            check(said.returncode == 1 and "muster init" in said.stderr and "--open_cluster" in said.stderr and "cret" not in said.stderr, "it refuses", row, said)

        with bare("--open_cluster") as c:
            master, agent = c.processes
            far_args = [f"--master={OWN_IP}:{c.port}" if arg.startswith("--master=") else arg.replace("/agent", "/far") for arg in agent.args]
            far = Process([*far_args, "--open_cluster", "--hostname=far"], c.dir / "far.log", there).start()
            try:
                wait(lambda: request(c.port, "GET", "/state")[2]["activated_slaves"] == 2, "the far agent joins")
            finally:
                far.stop()
            master.args.remove("--open_cluster")
            restart(master)
            check(master.popen.wait(60) == 1, "the master's stored agents need other machines")
            last = next(line for line in master.log.read_text().splitlines()[::-1] if "ERROR stopping" in line)
            check(FAR_IP in last and "muster init" in last and "--open_cluster" in last, "it names the agent and both ways on", last)


def other_users_of_the_machine_get_nothing():
    os.environ["SUDO_UID"] = "4000"
    with bare(agent_flags=["--gateway", "--gateway_http_port=0", "--gateway_https_port=0"]) as c:
        del os.environ["SUDO_UID"]
        routes = [(c.api, "GET", "/v2/apps", None), (c.api, "POST", "/v2/apps", APP), (c.port, "GET", "/state", None), (c.agent_port, "GET", "/state", None),
                  (c.port, "POST", "/api/v1/scheduler", SUBSCRIBE), (c.port, "POST", "/master/mesos.scheduler.Call", b""), (c.port, "GET", "/api/v1/agent-link", None),
                  (c.agent_port, "POST", "/api/v1/executor", {}), (c.agent_port, "POST", "/api/v1", {"type": "GET_STATE"})]
        for route in routes:
            status, text = ask_as(NOBODY, *route)
            check(status == 403 and "usermod -aG muster nobody" in text, "nobody is told what to do", route, status, text)
        check(ask_as(NOBODY, c.port, "GET", "/health")[0] == 200, "a probe needs no permission")
        check(ask_as(4000, c.api, "GET", "/v2/apps")[0] == 200, "the user who ran sudo gets in")

        # The kernel's table shows user 0 for a socket that its owner has closed.
        body = json.dumps(APP)
        refused = request(c.port, "GET", "/metrics/snapshot")[2]["http/refused/strangers"]
        c.processes[0].popen.send_signal(signal.SIGSTOP)
        with user(NOBODY), socket.create_connection(("127.0.0.1", c.api)) as s:
            s.sendall(f"POST /v2/apps HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        c.processes[0].popen.send_signal(signal.SIGCONT)
        wait(lambda: request(c.port, "GET", "/metrics/snapshot")[2]["http/refused/strangers"] == refused + 1, "the closed connection's request is refused")
        check(c.get("/v2/apps")["apps"] == [], "it has created nothing")

        groups = ["sudo", "wheel", "docker", "muster", "staff"]
        (c.dir / "passwd").write_text("".join(f"u{n}:x:{5000 + n}:100::/:/bin/sh\n" for n in range(5)) + "primary:x:5009:6003::/:/bin/sh\n")
        (c.dir / "group").write_text("".join(f"{name}:x:{6000 + n}:u{n}\n" for n, name in enumerate(groups)))
        with replaced("/etc/passwd", c.dir / "passwd"), replaced("/etc/group", c.dir / "group"):
            statuses = [ask_as(uid, c.api, "GET", "/v2/apps")[0] for uid in (5000, 5001, 5002, 5003, 5004, 5009)]
        check(statuses == [200, 200, 200, 200, 403, 200], "only the four groups get in", statuses)

        # Any user can take the port of a master that is down.
        c.processes[0].stop()
        with user(NOBODY):
            impostor = socket.create_server(("127.0.0.1", c.port))
        with impostor:
            wait(lambda: "but its user is nobody" in c.processes[1].log.read_text(), "the agent refuses the impostor")
            for _ in range(6):  # its link and its gateway take turns
                with user(NOBODY), impostor.accept()[0] as connection:
                    sent = connection.recv(100)
                    check(sent == b"", "the agent has sent it nothing", sent)


def executors_and_schedulers_of_other_users_work_and_gain_nothing():
    with bare() as c:
        source = EXECUTOR.read_text()
        shutil.copy(EXECUTOR, c.dir / "with_token.py")
        (c.dir / "without_token.py").write_text(source.replace('"Authorization"', '"X-Unused"'))
        for name in "with_token", "without_token":
            c.accepted("POST", "/v2/apps", {**APP, "id": name.replace("_", "-"), "user": "nobody", "executor": "/usr/bin/python3", "cmd": f"{c.dir}/{name}.py"})
            c.wait_running(name.replace("_", "-"), 1)
        for port, path in (c.agent_port, "/api/v1/executor"), (c.port, "/api/v1/scheduler"):
            check(ask_as(OTHER, port, "POST", path, SUBSCRIBE)[0] == 403, "a user without a task stays out", path)
        check(ask_as(NOBODY, c.api, "POST", "/v2/apps", APP)[0] == 403, "a task's user cannot create apps")

        # An executor's token is good for its own container only.
        environment = pathlib.Path(f"/proc/{processes_with(f'{c.dir}/with_token.py')[0]}/environ").read_text().split("\0")
        token = {"Authorization": "Bearer " + next(v for v in environment if v.startswith("MESOS_EXECUTOR_AUTHENTICATION_TOKEN=")).split("=")[1]}
        c.accepted("POST", "/v2/apps", {**APP, "id": "root", "cmd": "echo sesame; exec sleep 1000"})
        read = {"type": "READ_FILE", "read_file": {"path": c.executor_of(c.wait_running("root", 1)[0]["id"])["directory"] + "/stdout", "offset": 0}}
        statuses = [ask_as(uid, c.agent_port, "POST", "/api/v1", call, token)[0] for uid, call in ((0, read), (NOBODY, read), (NOBODY, {"type": "GET_FLAGS"}))]
        check(statuses == [200, 404, 403], "an executor reads no other sandbox", statuses)

        own_id = {"value": c.get("/v2/info")["frameworkId"]}
        forbidden = {"root": {"command": {"value": "true", "user": "root"}}, "container": {"container": {"type": "MESOS"}},
                     "executor": {"command": None, "executor": {"executor_id": {"value": "e"}, "command": {"value": "true"}, "resources": [scalar("cpus", 0.1)]}}}
        with user(NOBODY):
            for info in {"user": "root"}, {"user": "nobody", "id": own_id}:
                first = Scheduler(f"127.0.0.1:{c.port}", **info).subscribe()
                check(first["type"] == "ERROR" and "group muster" in first["error"]["message"], "it gets no framework of root or of Muster", first)
            with Driver(c.port) as driver:
                check("group muster" in (driver.register() or ""), "not through libmesos either", driver.error)
            with Driver(c.port, user="nobody", failover_timeout=0) as driver:
                check(driver.register() is None, "a driver registers", driver.error)
                driver.launch("root", command={"value": "true", "user": "root"})
                driver.state("root", "TASK_ERROR")
                driver.call("TEARDOWN")
            s = Scheduler(f"127.0.0.1:{c.port}", user="nobody")
            s.subscribe()
            s.launch("plain", command='test "$(id -un)" = nobody')
            s.state("plain", "TASK_FINISHED")
            for name, more in forbidden.items():
                offer = s.offer()
                info = {key: value for key, value in {**task(offer, name, "true"), **more}.items() if value is not None}
                s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [info]}})
                s.state(name, "TASK_ERROR")
                check("group muster" in str(s.seen[-3:]), "the error says what to do", s.seen[-3:])


def any_source_of_passwords_turns_on_every_check():
    with tempfile.TemporaryDirectory() as directory:
        file = pathlib.Path(directory) / "passwords"
        file.write_text("ann secret\n")
        ann = {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()}
        everything = {"read", "change", "agents", "frameworks", "libmesos"}
        rows = [
            ([f"--credentials={file}"], set()), ([f"--http_credentials={file}"], set()), (["--http_credentials=ann:secret"], set()), ([f"--credential={file}"], set()),
            ([f"--credentials={file}", "--no-authenticate_http_readwrite", "--no-authenticate_frameworks"], {"change", "libmesos"}),
            (["--http_credentials=ann:secret", "--no-authenticate_http_readonly"], {"read"}),
            ([f"--credentials={file}", "--open_cluster"], everything), (["--http_credentials=ann:secret", "--open_cluster"], {"agents"}),
            ([f"--credentials={file}", "--open_cluster", "--authenticate_http_readwrite"], {"read", "agents"}),
        ]
        for flags, wanted in rows:
            c = bare(*flags, agent_flags=[f"--credential={file}"])
            c.is_ready = lambda c=c: status_at(c.port, "/state", headers=ann) == 200 and request(c.port, "GET", "/state", headers=ann)[2].get("activated_slaves") == 1
            with c, Driver(c.port) as driver:
                statuses = {"read": c.ask("GET", "/v2/apps")[0], "change": c.ask("POST", "/v2/apps", {})[0], "agents": request(c.port, "POST", "/api/v1/agent-link", {})[0],
                            "frameworks": request(c.port, "POST", "/api/v1/scheduler", {})[0], "libmesos": 401 if driver.register() else 200}
                check({name for name, status in statuses.items() if status != 401} == wanted, "only these checks are off", flags, wanted, statuses)
                check(advice(c, headers=ann).count("is off") == len(wanted), "the status names each", flags, advice(c, headers=ann))
                check((status_at(c.agent_port, "/state"), status_at(c.agent_port, "/state", headers=ann)) == (401, 200), "an agent asks for its own password")


def pages_of_other_origins_read_nothing():
    with bare(agent_flags=["--access_control_allow_origin=http://ui.test:81"]) as c:
        def status(port, query, **headers):
            return request(port, "GET", f"/state{query}", headers={name.replace("_", "-"): value for name, value in headers.items()})[0]
        for port in c.port, c.agent_port:
            refused = [status(port, query, **headers) for query in ("?jsonp=f", "?a=b;jsonp=f", "?js%6fnp=f") for headers in ({}, {"Referer": "http://10.0.0.9/"})]
            refused.append(status(port, "", Sec_Fetch_Mode="no-cors", Sec_Fetch_Site="same-site"))
            check(set(refused) == {403}, "no page of another origin embeds a response", refused)
            check(status(port, "?jsonp=f", Referer=f"http://127.0.0.1:{port}/ui") == 200, "the server's own page does")
            check(status(port, "", Sec_Fetch_Mode="navigate", Sec_Fetch_Site="cross-site") == 200, "a link works")
        listed = {"Referer": "http://ui.test:81/page", "Sec_Fetch_Mode": "no-cors", "Sec_Fetch_Site": "cross-site"}
        check((status(c.agent_port, "?jsonp=f", **listed), status(c.port, "?jsonp=f", **listed)) == (200, 403), "an allowed origin does")
        restart(c.processes[0], "--open_cluster")
        c.wait_ready()
        check(status(c.port, "?jsonp=f") == 200, "an open cluster responds as Mesos does")


def a_bare_master_keeps_its_apps_to_itself():
    def without_directory(c):
        c.processes[0].args = [arg for arg in c.processes[0].args if not arg.startswith("--work_dir=")]
        return c

    def ids(c):
        return [app["id"] for app in c.get("/v2/apps")["apps"]]
    with tempfile.TemporaryDirectory() as directory, replaced("/var/lib", directory):
        for first in bare(), Cluster(docker=""):
            with without_directory(first), without_directory(bare()) as second, without_directory(bare("--registry=in_memory", "--quorum=1")) as forgetful:
                for c, name in (first, "/first"), (second, "/second"), (forgetful, "/lost"):
                    c.accepted("POST", "/v2/apps", {**APP, "id": name, "instances": 0})
                words = [arg for arg in first.processes[0].args if arg != "--ip=127.0.0.1"]
                twin = subprocess.run([MUSTER, *words, "--ip=127.0.0.2"], capture_output=True, text=True, timeout=60, check=False)
                check(twin.returncode == 1 and "--work_dir" in twin.stderr, "a master that would share the directory does not run", twin)
                for c in first, second, forgetful:
                    c.processes[0].kill()
                    c.processes[0].start()
                    c.wait_ready()
                check([ids(first), ids(second), ids(forgetful)] == [["/first"], ["/second"], []], "each has its own apps", ids(first), ids(second), ids(forgetful))
        check(not os.path.exists("/var/lib/muster/master"), "the directory of the package's master is not used")


if __name__ == "__main__":
    check(os.getppid() == 1, "this test changes mounts and links, so it runs below with-own-network")
    main(another_machine_gets_nothing, a_daemon_that_needs_other_machines_refuses_to_start, other_users_of_the_machine_get_nothing,
         executors_and_schedulers_of_other_users_work_and_gain_nothing, any_source_of_passwords_turns_on_every_check, pages_of_other_origins_read_nothing,
         a_bare_master_keeps_its_apps_to_itself)
