"""A port that follows a role, on three hosts with the private network. Run under with-zookeeper 1.

A file names the task that has the role. A holder that is told to stop removes it, and another instance then makes it anew."""
import concurrent.futures
import contextlib
import os
import threading

import cluster
from cluster import check, wait
from private_direct import ask, dial
from private_kit import app, place_of_host, place_of_task
from reboots import VOLUME, Rebootable
from services_kit import PATIENT, dig, on_host

SERVER = r"""use IO::Socket::INET; use IO::Select;
($dir, $me) = ($ARGV[0], $ENV{MESOS_TASK_ID});
sub holds { readlink("$dir/role") eq $me }
$SIG{PIPE} = "IGNORE";
$SIG{TERM} = sub { open F, ">>$dir/stops"; print F "$me\n"; close F; unlink "$dir/role" if holds; exit };
($sql, @web) = map { IO::Socket::INET->new(LocalPort => $_, Listen => 64) } 7000, 7008, 7080;
$all = IO::Select->new($sql, @web);
while (1) {
    symlink $me, "$dir/role";
    for $s ($all->can_read(0.2)) {
        if (grep { $_ == $s } $sql, @web) { $c = $s->accept or next; $all->add($c); print $c "$me\n" if $s == $sql; next }
        if (sysread($s, $got, 4096) && $s->sockport == 7000) { print $s $got; next }
        $good = $got =~ m{^GET /primary\?a=%20&b } ? holds : $got =~ m{^GET /ready} ? !-e "$dir/sick-$me" : 1;
        print $s "HTTP/1.0 ", $good ? 200 : 503, " -\r\n\r\n$me";
        $all->remove($s); close $s;
    }
}"""
PATH = "/primary?a=%20&b"
PORTS = [{"containerPort": 7000, "name": "sql"}, {"containerPort": 7008, "name": "api"}, {"containerPort": 7080, "name": "http"}]
PLAIN = [{"port": "sql", "as": 5432}, {"port": "sql", "public": 8000}]
EXPOSE = [{**PLAIN[0], "roleCheck": {"port": "api", "path": PATH}}, PLAIN[1], {"port": "http", "host": "db.example.org", "roleCheck": {"path": PATH}}]


def tasks(c):
    return {t["id"]: t for t in c.get("/muster/tasks?app=/shop/db")["tasks"]}


def task_on(c, agent):
    return next(t["id"] for t in tasks(c).values() if t["host"] == agent.ip)


def give_role(c, task):
    (c.shared / "next").symlink_to(task)
    (c.shared / "next").rename(c.shared / "role")


def await_holder(c, task):
    wait(lambda: {i: t.get("role") for i, t in tasks(c).items() if t.get("role") != "standby"} == {task: "holder"}, "the leader knows the holder")
    await_traffic(c, task)


def await_traffic(c, task):
    for way in c.ways:
        wait(lambda: all(ask(*way) == [task] for _ in range(6)), f"only the holder gets the traffic of {way[0].name} to {way[1:]}")


def echoes(file):
    try:
        print("ping", file=file, flush=True)
        return file.readline() == "ping\n"
    except ConnectionError:
        return False


def await_closed(files, what):
    for file in files:
        wait(lambda: not echoes(file), what)
        with contextlib.suppress(OSError):
            file.close()


@contextlib.contextmanager
def clients(c):
    """Yields the set of the tasks that answer new connections. "" stands for a failure."""
    over, seen = threading.Event(), set()

    def run(way):
        while not over.wait(0.03):
            answer = ask(*way)
            seen.add("".join(answer) if isinstance(answer, list) else "")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            for way in c.ways[0], c.ways[-1]:
                pool.submit(run, way)
            wait(lambda: seen, "the clients get answers")
            yield seen
        finally:
            over.set()


def expose(c, entries):
    c.accepted("PUT", "/v2/apps/shop/db", {"expose": entries})
    c.wait_quiet()
    c.wait_hosts()


def a_new_check_leaves_only_the_holder(c):
    way = (place_of_host(c.hosts[0]), dig(c.agents[1], "db.shop.muster")[0], 5432)
    earlier, (standby,) = dial(*way)
    holder = next(task for task in tasks(c) if task != standby)
    give_role(c, holder)
    expose(c, EXPOSE)
    await_holder(c, holder)
    await_closed([earlier], "a connection from before the check is closed")
    pages = on_host(c.agents[2], "curl", "-s", "--noproxy", "*", "-H", "Host: db.example.org", *[f"http://{c.agents[2].ip}/"] * 4)
    check(pages == holder * 4, "a route follows the role", pages)
    srv = dig(c.agents[1], "_sql._tcp.db.shop.muster", "SRV")
    check([line.split()[2:] for line in srv] == [["5432", "db.shop.muster."]] and not dig(c.agents[1], "db-shop.marathon.mesos"), "no record leads around the check", srv)
    shown = c.muster("app", "show", "shop/db")
    check(shown.count("(primary)") == 1 and f"{tasks(c)[holder]['name']} (primary)" in shown, "app show names the holder", shown)
    check(c.muster("task", "exec", "shop/db", "--", "printenv", "MESOS_TASK_ID").strip() == holder, "exec chooses the holder")


def a_reload_gives_standbys_nothing(c):
    holder = os.readlink(c.shared / "role")
    files = [dial(*way)[0] for way in c.ways]
    with clients(c) as seen:
        before = c.metric(c.agents[0], "traffic/haproxy/reloads_total")
        expose(c, [*EXPOSE, {"port": "api", "public": 8001, "roleCheck": {"path": "/"}}])
        wait(lambda: c.metric(c.agents[0], "traffic/haproxy/reloads_total") >= before + 2, "both proxies reload")
        await_traffic(c, holder)
    check(seen == {holder} and all(map(echoes, files)), "the holder gets and keeps all connections", seen)
    give_role(c, "nobody")
    await_closed(files, "an old worker closes its connection to a former holder")
    wait(lambda: "No instance has the role" in str(c.get("/muster/status")["problems"]), "the status has the problem")
    wait(lambda: [(one["key"], one["severity"]) for one in c.get("/muster/status")["causes"]] == [("outage/shop/db", "critical")], "it is one outage")


def the_role_moves_without_health_masters_and_agents(c):
    first, second, _ = everyone = list(tasks(c))
    for task in everyone:
        (c.shared / f"sick-{task}").touch()
    give_role(c, first)
    wait(lambda: not any(t.get("healthy") for t in tasks(c).values()), "no instance is healthy")
    await_holder(c, first)
    c.wait_hosts()
    files = [dial(*way)[0] for way in c.ways]
    for daemon in *c.masters, c.agents[1]:
        daemon.kill()
    give_role(c, second)
    await_closed(files, "the connections to the former holder are closed")
    await_traffic(c, second)
    files = [dial(*way)[0] for way in c.ways]
    for task in everyone:
        (c.shared / f"sick-{task}").unlink()
    for daemon in *c.masters, c.agents[1]:
        daemon.start()
    c.wait_ready()
    wait(lambda: [t.get("healthy") for t in tasks(c).values()] == [True] * 3, "all are healthy")
    check(not (c.shared / "stops").exists(), "the check has stopped nothing")
    c.wait_hosts()
    await_holder(c, second)
    check(all(map(echoes, files)), "a new leader and a new agent close no connection")


def a_drain_waits_for_the_others(c):
    sick, leaving = task_on(c, c.agents[1]), task_on(c, c.agents[2])
    (c.shared / f"sick-{sick}").touch()
    wait(lambda: tasks(c)[sick].get("healthy") is False, "an instance is unhealthy")
    c.muster("node", "drain", c.agents[2].ip, "--detach")
    wait(lambda: tasks(c)[leaving].get("awaits_turn") and f"{c.agents[1].ip} to be ready" in tasks(c)[leaving]["why"], "the task says what it waits for")
    c.muster("node", "undrain", c.agents[2].ip)
    wait(lambda: not tasks(c)[leaving].get("awaits_turn"), "the task may stay")
    (c.shared / f"sick-{sick}").unlink()
    wait(lambda: tasks(c)[sick].get("healthy"), "the instance is healthy again")


def a_restart_takes_the_holder_last(c):
    holder = os.readlink(c.shared / "role")
    idle = dial(*c.ways[0])[0]  # the usual wait for it would outlast the test
    with clients(c) as seen:
        c.restart("/shop/db")
        heir = os.readlink(c.shared / "role")
        await_holder(c, heir)
    stops = (c.shared / "stops").read_text().split()
    check(stops[2:] == [holder] and seen <= {holder, heir, ""}, "the holder stops last, and no new standby gets traffic", stops, seen)
    check(f"to {tasks(c)[heir]['host']} " in str(c.get("/muster/status").get("notes")), "the status says where the primary has moved")
    await_closed([idle], "the idle connection ends")


def reboots_take_the_holder_last(c):
    own, last, first = c.agents
    give_role(c, task_on(c, last))
    await_holder(c, task_on(c, last))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        command = pool.submit(c.muster, "node", "reboot", last.ip, first.ip)
        for agent in first, last:
            c.await_order(agent, command)
            check([t.get("healthy") for t in tasks(c).values()] == [True] * 2, "the others are ready", tasks(c))
            c.shut_down(agent)
            c.boot(agent)
        command.result()
    wait(lambda: "role" not in str(c.get("/muster/status")["problems"]), "the status has no problem with the role")


def start(c):
    c.shared = c.dir / "shared"
    c.shared.mkdir()
    (c.shared / "server.pl").write_text(SERVER)
    database = app("/shop/db", 0, cmd=f"exec perl {c.shared}/server.pl {c.shared}", instances=3, constraints=[["hostname", "UNIQUE"]], taskKillGracePeriodSeconds=60,
                   container={**VOLUME, "portMappings": PORTS}, expose=PLAIN, directPeers=True, directClients=True,
                   healthChecks=[{"protocol": "MESOS_HTTP", "path": "/ready", "portIndex": 1, "delaySeconds": 0, **PATIENT}],
                   upgradeStrategy={"minimumHealthCapacity": 0, "maximumOverCapacity": 0})
    c.accepted("PUT", "/v2/apps", [database, app("/shop/client", 0)])
    c.wait_quiet(180)
    c.wait_hosts()
    client = place_of_task("a task", c.wait_running("shop/client", 1)[0]["id"])
    inner = client.resolve("db")
    c.ways = [(client, inner, 5432), (client, inner, 7000), (place_of_host(c.hosts[1]), c.agents[1].ip, 8000)]


def a_port_follows_its_role():
    with Rebootable(flags=["--drain_connections_timeout=10mins"]) as c:
        for step in (start, a_new_check_leaves_only_the_holder, a_reload_gives_standbys_nothing, the_role_moves_without_health_masters_and_agents,
                     a_drain_waits_for_the_others, a_restart_takes_the_holder_last, reboots_take_the_holder_last):
            step(c)
            print("done", step.__name__, flush=True)


if __name__ == "__main__":
    cluster.main(a_port_follows_its_role)
